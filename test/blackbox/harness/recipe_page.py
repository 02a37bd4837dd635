"""Reads the code blocks of a page of the manual, so that a test runs what the reader would copy."""

import re
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"


def find_section(text: str, title: str) -> str:
    """Returns the "## " section with that title, including its heading and its subsections."""
    lines: list[str] = []
    is_in_block = is_in_section = False
    for line in text.splitlines(keepends=True):
        if line.startswith("```"):
            is_in_block = not is_in_block
        elif not is_in_block and line.startswith("## "):
            is_in_section = line.rstrip() == f"## {title}"
        if is_in_section:
            lines.append(line)
    if not lines:
        raise ValueError(f"the page has no section {title!r}")
    return "".join(lines)


class Page:
    def __init__(self, path: str, section: str | None = None) -> None:
        """Reads a page below docs/. With the title of a "## " section, the page is narrowed to that section."""
        self.text = (DOCS / path).read_text()
        if section is not None:
            self.text = find_section(self.text, section)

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
