"""Bounds in [expect]: how they are written, and whether a measured value keeps them."""

from chaos.hosts.options import Count, seconds


class AtMost(Count):
    """A number. None means that it could not be measured: no bound permits that."""

    def __init__(self, default):
        super().__init__(default, "largest value")

    @staticmethod
    def holds(measured, bound):
        return measured is not None and measured <= bound

    @staticmethod
    def show(value):
        return "not measured" if value is None else f"{value:,}"

    def wanted(self, bound):
        return self.show(bound) if bound == 0 else f"at most {self.show(bound)}"


class AtLeast(AtMost):
    @staticmethod
    def holds(measured, bound):
        return measured >= bound

    def wanted(self, bound):
        return f"at least {self.show(bound)}"


class Within(AtMost):
    """A duration. None was measured if the event never came: no bound permits that."""

    def read(self, value):
        return seconds(value)

    @staticmethod
    def show(value):
        return "never" if value is None else f"{value:.2f} s"

    def wanted(self, bound):
        return f"at most {bound:g} s"
