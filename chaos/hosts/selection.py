"""What can be run by name: scenario files, their variants, folders of them, and the cases in Python."""

import dataclasses
import pathlib

from chaos.hosts import all_cases, planted, scenario
from chaos.hosts.everything import plan
from chaos.hosts.everything.case import replay
from chaos.hosts.options import near


class Unknown(Exception):
    """No scenario has this name."""


@dataclasses.dataclass
class Case:
    """A test that is written in Python, since it checks more than messages."""

    name: str
    play: object
    title: str

    @property
    def lasts(self):
        """The default length in seconds, if play() takes a length; otherwise None."""
        return getattr(self.play, "lasts", None)

    @property
    def has_scale(self):
        """Whether play() takes a share of its full size."""
        return getattr(self.play, "has_scale", False)

    @property
    def has_seed(self):
        """Whether play() takes a length, a seed and the options of the command line."""
        return getattr(self.play, "has_seed", False)


def case(name):
    if name in planted.ALL:
        return Case(name, planted.ALL[name].play, planted.ALL[name].title)
    play = all_cases.ALL[name]
    return Case(name, play, " ".join((play.__doc__ or "").split("\n\n")[0].split()) or name.replace("_", " "))


def files():
    """Returns {name: path} of the scenarios that come with this program."""
    return {path.relative_to(scenario.FOLDER).with_suffix("").as_posix(): path
            for path in sorted(scenario.FOLDER.rglob("*.toml"))}


def suites():
    """Returns {name: names of its members}: the folders of scenarios, and the groups of cases."""
    found = {}
    for name in files():
        if "/" in name:
            found.setdefault(name.split("/")[0], []).append(name)
    for name, members in all_cases.SUITES.items():
        found.setdefault(name, []).extend(members)
    return found | {"planted": list(planted.ALL)}


def select(name):
    """Returns the scenarios and cases with this name."""
    if name.endswith(".toml") or pathlib.Path(name).is_file():
        if not pathlib.Path(name).is_file():
            raise Unknown(f"there is no file {name}")
        if steps := plan.read(name):
            return [Case(name, replay(*steps), "Steps of `everything`")]
        return scenario.read(name)
    if name in all_cases.ALL or name in planted.ALL:
        return [case(name)]
    if name in suites():
        return [each for member in suites()[name] for each in select(member)]
    known = files()
    for length in range(name.count("/") + 1):
        file = name.rsplit("/", length)[0]
        if file in known:
            found = [each for each in scenario.read(known[file]) if length == 0 or each.name == name]
            if found:
                return found
    names = [*known, *suites(), *all_cases.ALL]
    raise Unknown(f"there is no scenario '{name}'{near(name, names) if len(near(name, names)) < 80 else ''}")
