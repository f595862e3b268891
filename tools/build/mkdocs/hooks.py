# SPDX-License-Identifier: Apache-2.0
"""MkDocs hooks that make pages written for GitHub work in the site.

A page may link to any file in the repository. Each such file outside docs/ is published under source/. A link to a missing file is left
as it is, so that MkDocs reports it.
"""

import collections
import logging
import posixpath
import re
from pathlib import Path

from mkdocs.structure.files import File, InclusionLevel

ROOT = Path(__file__).resolve().parents[3]
ICON = "app/src/main/resources/dev/sluice/app/dashboard/icon.svg"
IMAGES = {".gif", ".png", ".svg"}

# Matches code as well, so that the links in it can be skipped.
LINK = re.compile(
    r"^```.*?^```$|`[^`\n]*`|(?P<prefix>\]\(|^\[[^\]\n]+\]: +)(?P<path>[^\s:#)]+)(?=[\s#)]|\Z)",
    re.MULTILINE | re.DOTALL,
)
HTML_CODE = re.compile(r"<code.*?</code>", re.DOTALL)
FIRST_CELL_CODE = re.compile(r"<tr>\s*<td><code>[^<]{25,}")
UNDEFINED_REFERENCE = re.compile(r"\]\[[^\]\n]*\]")

log = logging.getLogger("mkdocs.hooks")
anchor_counts = collections.Counter()


def on_config(config):
    config.mdx_configs["toc"]["slugify"] = github_anchor


def on_files(files, config):
    def publish(uri, **source):
        file = File.generated(config, uri, inclusion=InclusionLevel.NOT_IN_NAV, **source)
        files.append(file)
        return file

    publish("icon.svg", abs_src_path=str(ROOT / ICON))
    pending = [(f"docs/{file.src_uri}", file) for file in files.documentation_pages()]
    while pending:
        origin, page = pending.pop()
        page.content_string, targets = rewrite_links(page.content_string, origin)
        for target in targets:
            uri, source = site_uri(target), ROOT / target
            if files.get_file_from_path(uri):
                continue
            if source.suffix in IMAGES:
                publish(uri, abs_src_path=str(source))
            elif source.suffix == ".md":
                pending.append((target, publish(uri, content=source.read_text("utf-8"))))
            else:
                publish(uri, content=code_page(target))


def on_page_markdown(markdown, page, **_):
    anchor_counts.clear()
    if page.file.src_uri.startswith(("adr/", "design/", "source/")):
        # Rank the guides and the reference above the internals.
        page.meta.setdefault("search", {"boost": 0.3})
    # GuideTest's marker for unchecked examples is not valid in Python-Markdown.
    return re.sub(r"(?m)^(```\w+) illustration$", r"\1", markdown)


def on_page_content(html, page, **_):
    for reference in UNDEFINED_REFERENCE.findall(HTML_CODE.sub("", html)):
        log.warning("Doc file '%s' uses the link reference %s, which it does not define.", page.file.src_uri, reference[1:])
    # Long configuration keys and metric names wrap between their parts.
    return FIRST_CELL_CODE.sub(lambda code: re.sub(r"(?<=[._])(?=[a-z])", "<wbr>", code[0]), html)


def github_anchor(heading, _separator):
    anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
    earlier = anchor_counts[anchor]
    anchor_counts[anchor] += 1
    return f"{anchor}-{earlier}" if earlier else anchor


def site_uri(path):
    """Returns where a file of the repository is in the site."""
    if path.startswith("docs/"):
        return path.removeprefix("docs/")
    # GitHub Pages omits hidden directories, such as .github.
    uri = f"source/{path}".replace("/.", "/")
    return uri if Path(path).suffix in IMAGES | {".md"} else f"{uri}.md"


def rewrite_links(markdown, origin):
    """Returns the Markdown with links that work in the site, and the files that it links to."""
    targets = []

    def rewrite(link):
        if not link["path"]:
            return link[0]
        target = posixpath.normpath(posixpath.join(posixpath.dirname(origin), link["path"]))
        if (ROOT / target).is_dir():
            target = posixpath.normpath(f"{target}/README.md")
        if target.startswith(("/", "../")) or not (ROOT / target).is_file():
            return link[0]
        targets.append(target)
        return link["prefix"] + posixpath.relpath(site_uri(target), posixpath.dirname(site_uri(origin)) or ".")

    return LINK.sub(rewrite, markdown), targets


def code_page(path):
    source = ROOT / path
    fence = "`" * 8
    return (
        f"---\nsearch: {{ exclude: true }}\n---\n\n# {source.name}\n\n`{path}`\n\n"
        f"{fence}{source.suffix[1:] or 'text'}\n{source.read_text('utf-8').rstrip()}\n{fence}\n"
    )
