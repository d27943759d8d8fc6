"""MkDocs calls these functions while it renders: they make anchors as GitHub does, and mark up commands."""

import html
import re
from collections import Counter
from typing import Any

PROMPT = re.compile(r"(\w*\$ )(.*?)(\s{2,}# .*)?")


class Anchors:
    """The anchors of one page's headings. GitHub numbers those that repeat."""

    def __init__(self) -> None:
        self.seen: Counter[str] = Counter()

    def __call__(self, heading: str, separator: str) -> str:
        anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)
        self.seen[anchor] += 1
        return anchor if self.seen[anchor] == 1 else f"{anchor}-{self.seen[anchor] - 1}"


def span(kind: str, text: str | None) -> str:
    return f'<span class="{kind}">{html.escape(text)}</span>' if text else ""


def format_session(source: str, *_: Any, **__: Any) -> str:
    """A `console` block. Pygments would mistake a line with a prompt such as `host1$` for output."""
    lines, is_continued = [], False
    for line in source.split("\n"):
        if is_continued:
            lines.append(span("command", line))
        elif typed := PROMPT.fullmatch(line):
            lines.append(span("prompt", typed[1]) + span("command", typed[2]) + span("remark", typed[3]))
        else:
            lines.append(html.escape(line))
            continue
        is_continued = line.endswith("\\")
    return '<div class="session"><pre><code>' + "\n".join(lines) + "</code></pre></div>"


def on_page_markdown(markdown: str, config: Any, **_: Any) -> str:
    extensions = config["mdx_configs"]
    extensions["toc"]["slugify"] = Anchors()
    session = {"name": "console", "class": "session", "format": format_session}
    extensions["pymdownx.superfences"] = {"custom_fences": [session]}
    return markdown


def on_page_content(content: str, **_: Any) -> str:
    """A browser would break a flag at its hyphens. Longer code may break, so that it fits a phone."""
    return re.sub(r"<code>(?=[^\s<]{1,36}</code>)", '<code class="word">', content)
