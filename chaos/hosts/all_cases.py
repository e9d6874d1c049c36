"""The cases in Python by name, and the suites that they form."""

from chaos.hosts import (cases, catch_up_cases, clock_cases, formation_cases, healing_cases, hostile_cases,
                         recovery_cases, request_cases, slow_cases, standby_case, tenant_cases)
from chaos.hosts.diagnosis import cases as diagnosis_cases
from chaos.hosts.everything.case import everything
from chaos.hosts.size.case import production_size
from chaos.hosts.tenants.case import tenants


def _of(module):
    return {name: play for name, play in vars(module).items() if getattr(play, "is_case", False)}


_MODULES = (cases, formation_cases, healing_cases, recovery_cases, catch_up_cases, slow_cases, clock_cases,
            request_cases, hostile_cases, tenant_cases)
_GENERAL = {name: play for module in _MODULES for name, play in _of(module).items()}
ALL = _GENERAL | _of(diagnosis_cases) | {"standby": standby_case.standby, "tenants": tenants,
                                         "production-size": production_size, "everything": everything}

SUITES = {
    "cases": list(_GENERAL),
    "diagnosis": list(_of(diagnosis_cases)),
    "hostile": [*_of(hostile_cases), *_of(tenant_cases)],
    # The cases from RabbitMQ's test suite, and others about partitions.
    "partitions": [*list(ALL)[:list(ALL).index("a_stopped_leader_wakes_up")], "fenced_before_the_others_act",
                   *_of(healing_cases)],
}
