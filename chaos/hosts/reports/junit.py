"""Writes the results of a run as JUnit XML: a test suite per scenario, a test case per expectation."""

from xml.etree import ElementTree


def render(reports):
    root = ElementTree.Element("testsuites", name="warren-chaos")
    for report in reports:
        cases = [(verdict["check"], verdict["passed"],
                  "\n".join([f"measured {verdict['measured']}, expected {verdict['wanted']}", *verdict["examples"]]))
                 for verdict in report["verdicts"] if verdict["wanted"]]
        if report["trouble"] or not cases:
            cases.insert(0, ("run", not report["trouble"], report["trouble"] or ""))
        failed = sum(not passed for _, passed, _ in cases)
        kind = "failure" if report["started"] else "error"  # For JUnit, an error has prevented the test.
        suite = ElementTree.SubElement(root, "testsuite", name=report["scenario"], tests=str(len(cases)),
                                       failures="0", errors="0", time=f"{report['seconds']:.1f}",
                                       timestamp=report["began"])
        suite.set(f"{kind}s", str(failed))
        for name, passed, text in cases:
            case = ElementTree.SubElement(suite, "testcase", classname=f"chaos.{report['scenario']}", name=name,
                                          time=f"{report['seconds'] / len(cases):.1f}")
            if not passed:
                failure = ElementTree.SubElement(case, kind, message=text.split("\n", maxsplit=1)[0])
                failure.text = _clean(text)
    return ElementTree.tostring(root, encoding="unicode", xml_declaration=True)


def _clean(text):
    """XML has no way to write most control characters, which logs may contain."""
    return "".join(each if each in "\n\t" or each.isprintable() else "?" for each in text)
