"""Reads the code blocks of a page of the manual, so that a test runs what the reader would copy."""

import re
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"


class Page:
    def __init__(self, path: str) -> None:
        self.text = (DOCS / path).read_text()

    def block_after(self, words: str) -> str:
        """Returns the first code block after some words of the page."""
        rest = self.text[self.text.index(words) :]
        block: str = re.findall(r"^```\w+\n(.*?)^```$", rest, re.M | re.S)[0]
        return block

    def write_files(self, folder: str, *names: str) -> None:
        """Writes each file with the block that follows its name."""
        for name in names:
            file = Path(folder, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(self.block_after(f"`{name}`"))
