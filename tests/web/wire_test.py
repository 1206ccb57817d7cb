"""What the page expects on the wire (types.ts) is what the node has (docs/rpc.md, which the node's tables print).

    wire_test.py DOCS/rpc.md TYPES.ts

The page hides what needs a method that the node lacks, so a renamed method would pass unnoticed there: here it is a
fault. Every param must be known too, because the node ignores others and would answer another question. Only a field of
an answer that may be absent is no fault.

SPDX-License-Identifier: Apache-2.0
"""
import re
import sys

SPANS = {"age_ms", "uptime_ms", "deadline_ms", "heard_ms_ago", "took_ms"}  # json_view.h: times lose their "_ms".


def read_node(text):
    """Messages: name -> {field in JSON: message that it holds, or ""}; methods: name -> (params, result)."""
    messages = {}
    for name, table in re.findall(r"\n### (\w+)\n(.*?)(?=\n#|\Z)", text, re.S):
        rows = re.findall(r"^\| `(\w+)` \| ([^|]*)", table, re.M)
        messages[name] = {field if field in SPANS else re.sub("_ms$", "", field): "".join(re.findall(r"#(\w+)", kind))
                          for field, kind in rows}
    methods = re.findall(r"^\| `([\w.]+)` \| \w+ \| \w+ \| \[(\w+)\][^|]*\| \[(\w+)\]", text, re.M)
    return messages, {name: (params, result) for name, params, result in methods}


def split(text, mark):
    """At marks that stand in no braces or brackets."""
    parts, depth = [""], 0
    for letter in text:
        depth += (letter in "{[(") - (letter in "}])")
        if letter == mark and depth == 0:
            parts.append("")
        else:
            parts[-1] += letter
    return [part.strip() for part in parts if part.strip()]


class Page:
    def __init__(self, text):
        text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
        self.types = {name: (f"{base} & " if base else "") + body for name, base, body in re.findall(
            r"^export interface (\w+)(?: extends ([^{]+))? (\{.*?^\})", text, re.S | re.M)}
        self.types.update(re.findall(r"^(?:export )?type (\w+) =\s*([^;{]*\{.*?\}|[^;]*);$", text, re.S | re.M))
        self.methods = {row.split(":", 1)[0].strip("' "): split(row.split(":", 1)[1].strip()[1:-1], ",")
                        for row in split(self.types["Methods"][1:-1], ";")}

    def fields(self, kind, optional):
        """name -> type; none for what is no object."""
        found = {}
        for part in split(kind.replace("[]", ""), "&"):
            if part.startswith("{"):
                for row in split(part[1:-1], ";"):
                    name, _, inner = row.partition(":")
                    if optional or not name.endswith("?"):
                        found[name.strip("? ")] = inner.strip()
            elif len(split(self.types.get(part, "|"), "|")) == 1:
                found.update(self.fields(self.types[part], optional))
        return found


def compare(page, messages, kind, message, path, optional):
    wrong = []
    for name, inner in page.fields(kind, optional).items():
        if name not in messages[message]:
            wrong.append(f"{path}.{name}: the node's {message} has no such field")
        elif messages[message][name]:
            wrong += compare(page, messages, inner, messages[message][name], f"{path}.{name}", optional)
    return wrong


def main():
    with open(sys.argv[1]) as document, open(sys.argv[2]) as types:
        messages, methods = read_node(document.read())
        page = Page(types.read())
    both = sorted(methods.keys() & page.methods.keys())
    wrong = [line for name in both for kind, message, is_params in zip(page.methods[name], methods[name], (True, False))
             for line in compare(page, messages, kind, message, name, is_params)]
    wrong += [f"{name}: the node has no such method" for name in sorted(page.methods.keys() - methods.keys())]
    print("\n".join(wrong) or f"{len(both)} methods agree")
    sys.exit(1 if wrong or len(both) < 30 else 0)


if __name__ == "__main__":
    main()
