"""render.py FOLDER: renders the manual into FOLDER with MkDocs, for Tools/site.

The pages keep their paths in the repository, so that their links work.
"""

import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
FRONT = "README.md"
MANUAL = "Sources/Manual"
INDEX = f"{MANUAL}/README.md"
PICTURES = (".png", ".svg")

FENCE = re.compile(r"^( *)```.*\n(?:.*\n)*?\1```$", re.MULTILINE)
COMMENT = re.compile(r"^ *<!--.*?--> *$", re.MULTILINE | re.DOTALL)
# The first alternative skips inline code.
LINK = re.compile(r"`[^`]*`|!?\[(?P<text>(?:`[^`]*`|[^][`])*)\]\((?P<file>[^)#:\s]+)(?P<anchor>#[^)\s]*)?\)")

# An entry of MkDocs's navigation: a title with a page's path, or with further entries.
Entry = dict[str, "str | list[Entry]"]


def change_prose(text: str, change: Callable[[str], str]) -> str:
    """Applies `change` to the text between the fenced blocks."""
    parts, start = [], 0
    for block in FENCE.finditer(text):
        parts += [change(text[start : block.start()]), block[0]]
        start = block.end()
    return "".join(parts) + change(text[start:])


def target_of(link: re.Match[str], page: str) -> str:
    """The file that a link of `page` leads to, from the repository's root."""
    return os.path.normpath(os.path.join(os.path.dirname(page), link["file"]))


def adapt_tables(prose: str) -> str:
    """GitHub needs a backslash before a bar in a cell's code; MkDocs would show it."""

    def adapt_row(row: re.Match[str]) -> str:
        return re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), row[0])

    return re.sub(r"^ *\|.*", adapt_row, prose, flags=re.MULTILINE)


class Sources:
    """The front page, the manual, and the pages and pictures that they link to, as MkDocs gets them."""

    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        self.waiting = [FRONT, *sorted(str(page.relative_to(ROOT)) for page in (ROOT / MANUAL).rglob("*.md"))]
        while self.waiting:
            path = self.waiting.pop()
            if path not in self.files:
                self.files[path] = self.read_page(path) if path.endswith(".md") else (ROOT / path).read_bytes()

    def read_page(self, page: str) -> bytes:
        def adapt(prose: str) -> str:
            return LINK.sub(lambda link: self.follow(link, page), adapt_tables(COMMENT.sub("", prose)))

        return change_prose((ROOT / page).read_text("utf-8"), adapt).encode()

    def follow(self, link: re.Match[str], page: str) -> str:
        """Adds a link's target to the site. If it is neither a page nor a picture, only the link's text remains."""
        if not link["file"]:
            return link[0]
        target = target_of(link, page)
        if target.startswith(("../", "/")) or not (ROOT / target).exists():
            print(f"site: {page} links to {target}, which is not in the repository", file=sys.stderr)
            return link["text"]
        if not target.endswith((".md", *PICTURES)):
            return f'<span title="In the repository: {target}">{link["text"]}</span>'
        self.waiting.append(target)
        return link[0]

    def title(self, page: str) -> str:
        heading = re.search(r"^# (.*)", self.files[page].decode(), re.MULTILINE)
        return heading[1].replace("`", "") if heading else Path(page).stem

    def navigation(self) -> list[Entry]:
        """A section for each heading of the index. A page stands where the index first links to the whole of it."""
        index = FENCE.sub("", self.files[INDEX].decode())
        whole = {target_of(link, INDEX) for link in LINK.finditer(index) if link["file"] and not link["anchor"]}
        top: list[Entry] = [{"Overview": FRONT}, {"Contents": INDEX}]
        sections, placed = [(1, top)], {FRONT, INDEX}
        for marks, title, body in re.findall(r"^(#+) (.*)\n((?:(?!#).*\n?)*)", index, re.MULTILINE):
            if len(marks) > 1:
                sections = [section for section in sections if section[0] < len(marks)]
                entries: list[Entry] = []
                sections[-1][1].append({title: entries})
                sections.append((len(marks), entries))
            for link in LINK.finditer(body):
                page = target_of(link, INDEX) if link["file"] else ""
                # A link in the introduction does not take a page away from its section.
                is_early = len(marks) == 1 and index.count(f"({link['file']})") > body.count(f"({link['file']})")
                if page.endswith(".md") and page not in placed and not (link["anchor"] and page in whole or is_early):
                    placed.add(page)
                    sections[-1][1].append({self.title(page): page})
        return without_empty_sections(top)

    def digest(self) -> str:
        """Changes with everything that the site depends on."""
        own = {path.name: path.read_bytes() for path in HERE.iterdir() if path.is_file()}
        versions = subprocess.check_output(["dpkg-query", "--show", "mkdocs*", "python3-markdown", "python3-pymdownx"])
        return hashlib.sha256(repr((sorted(self.files.items()), sorted(own.items()), versions)).encode()).hexdigest()


def without_empty_sections(entries: list[Entry]) -> list[Entry]:
    kept: list[Entry] = []
    for entry in entries:
        for title, content in entry.items():
            if isinstance(content, str):
                kept.append(entry)
            elif section := without_empty_sections(content):
                kept.append({title: section})
    return kept


def run_mkdocs(sources: Sources, work: Path) -> Path:
    """Renders in the empty folder `work`, and returns the site's folder."""
    assets = {f"assets/{name}": (HERE / name).read_bytes() for name in ("manual.css", "icon.svg", "search.js")}
    for path, content in (sources.files | assets).items():
        (work / "docs" / path).parent.mkdir(parents=True, exist_ok=True)
        (work / "docs" / path).write_bytes(content)
    (work / "theme").mkdir()
    shutil.copy(HERE / "main.html", work / "theme")
    settings = {
        "INHERIT": str(HERE / "mkdocs.yml"),
        "hooks": [str(HERE / "hooks.py")],
        "theme": {"custom_dir": "theme"},
        "nav": sources.navigation(),
    }
    (work / "mkdocs.yml").write_text(json.dumps(settings, ensure_ascii=False), "utf-8")
    if subprocess.call([sys.executable, "-I", "-B", "-m", "mkdocs", "build", "--quiet"], cwd=work) != 0:
        sys.exit("site: MkDocs failed")
    return work / "site"


def make_offline(site: Path) -> None:
    """Lets the search work without a web server, and removes the files that no page loads."""
    (worker,) = site.glob("assets/javascripts/workers/search.*.js")
    index = (site / "search/search_index.json").read_text("utf-8")
    data = f"const searchIndex = {index};\nconst searchProgram = {json.dumps(worker.read_text('utf-8'))};\n"
    (site / "assets/search-data.js").write_text(data, "utf-8")
    for folder in ("search", "assets/images", "assets/javascripts/lunr", "assets/javascripts/workers"):
        shutil.rmtree(site / folder)
    for file in [site / "404.html", *site.glob("sitemap.xml*"), *site.rglob("*.map")]:
        file.unlink()


def main() -> None:
    site, stamp = Path(sys.argv[1]), Path(sys.argv[1] + ".digest")
    sources = Sources()
    digest = sources.digest()
    if (site / "index.html").exists() and stamp.exists() and stamp.read_text() == digest:
        return
    with tempfile.TemporaryDirectory() as work:
        rendered = run_mkdocs(sources, Path(work))
        make_offline(rendered)
        stamp.unlink(missing_ok=True)
        shutil.rmtree(site, ignore_errors=True)
        shutil.move(rendered, site)
    stamp.write_text(digest)


if __name__ == "__main__":
    main()
