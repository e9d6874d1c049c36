"""An AMQP 0-9-1 client that shares no code with the broker."""
