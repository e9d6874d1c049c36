"""Makes this folder a Python package, so that an installed package with the same name cannot hide it."""
