"""A hook of MkDocs for the links that leave the manual.

The site lacks the sources, so a link to one of them becomes its text and its path. A link to a file that the repository
lacks too stays as it is, and fails the strict build.
"""

import posixpath
import re
from pathlib import Path

from mkdocs.structure.files import Files
from mkdocs.structure.pages import Page

REPOSITORY = Path(__file__).resolve().parents[2]
RELATIVE_LINK = re.compile(r"\[(?P<text>[^\]\n]+)\]\((?P<target>[^)#:\s]+)(#[^)\s]*)?\)")


def on_page_markdown(markdown: str, page: Page, files: Files, **_: object) -> str:
    def replace(link: re.Match[str]) -> str:
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page.file.src_uri), link["target"]))
        if path in files.src_uris or not (REPOSITORY / path).exists():
            return link[0]
        return f"`{path}`" if link["text"].strip("`") == path else f"{link['text']} (`{path}` in the sources)"

    return RELATIVE_LINK.sub(replace, markdown)
