"""The result of one play of a history."""

import json
from dataclasses import asdict, dataclass, field

PASSED, FAILED, UNDECIDED = "passed", "failed", "undecided"


@dataclass(frozen=True)
class Finding:
    """A broken sentence of the oracle."""

    sentence: int
    kind: str  # This has no hosts and times, so that two plays with the same fault have the same kind.
    detail: str

    def __str__(self) -> str:
        return f"sentence {self.sentence}, {self.kind}: {self.detail}"


@dataclass(frozen=True)
class Outcome:
    findings: list[Finding] = field(default_factory=list)
    doubt: str = ""  # This says why the findings, or their absence, prove nothing.
    exceptions: list[str] = field(default_factory=list)  # the names of the exceptions that the oracle has needed
    transcript: str = ""

    @property
    def verdict(self) -> str:
        if self.doubt:
            return UNDECIDED
        return FAILED if self.findings else PASSED

    @property
    def kinds(self) -> set[str]:
        """Returns the kinds of the findings that count."""
        return set() if self.doubt else {finding.kind for finding in self.findings}

    def encode(self) -> str:
        return json.dumps(asdict(self))


def decode(line: str, transcript: str) -> Outcome:
    members = json.loads(line)
    findings = [Finding(**finding) for finding in members["findings"]]
    return Outcome(findings=findings, doubt=members["doubt"], exceptions=members["exceptions"], transcript=transcript)
