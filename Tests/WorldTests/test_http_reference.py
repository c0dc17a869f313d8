"""Docs/HTTPReference.md is made from a node's OpenAPI document and metrics. `UPDATE_DOCS=1` rewrites it."""

import os
import re
from collections import Counter
from pathlib import Path

from SecurityTests.secure import Cluster

PAGE = Path(__file__).resolve().parents[2] / "Docs/HTTPReference.md"
INTRODUCTION = """# HTTP reference

The [operations](#operations), [schemas](#schemas) and [metrics](#metrics) of the [HTTP API](HTTP.md). This page is \
generated from a node's `/metrics` and `/openapi.json`, which also has the patterns and lengths of strings. \
Fields in **bold** are required in a request, or always present in a response."""
METRICS = "`GET /metrics` serves these to [Prometheus](Operating.md#monitoring). Those about TLS and access appear only with TLS."
#: Nearly every operation has these, so the page names them once.
COMMON_ERRORS = {"invalid_argument", "unauthorized", "forbidden", "too_large", "overloaded", "unavailable", "internal"}
COMMON_ERRORS |= {"idempotency_key_reused"}


def table(heads, rows):
    lines = [" | ".join(cell.replace("|", r"\|") for cell in row) for row in (heads, *rows)]
    return "\n".join([f"| {lines[0]} |", "|---" * len(heads) + "|", *(f"| {line} |" for line in lines[1:])]) if rows else ""


def quoted(words):
    return ", ".join(f"`{word}`" for word in words)


def link(heading):
    return f"[{heading}](#{heading.lower()})"


def type_text(schema):
    if "$ref" in schema:
        return link(schema["$ref"].rpartition("/")[2])
    if "anyOf" in schema:
        return " or ".join(dict.fromkeys(map(type_text, schema["anyOf"])))
    if "enum" in schema:
        return quoted(schema["enum"])
    if "items" in schema:
        return f"array of {type_text(schema['items'])}" + (f" (up to {schema['maxItems']})" if "maxItems" in schema else "")
    # Larger bounds are only the width of a number.
    if schema.get("maximum", 2**32) < 2**31 - 1:
        return f"{schema['minimum']} to {schema['maximum']}"
    return schema.get("type", "any JSON")


def meaning(thing):
    return re.sub(r" ?At most \d+ bytes of UTF-8\.", "", thing.get("description", "")).replace("*", r"\*")


def fields(schema, path=""):
    """Rows for an object's fields, and for those of the unnamed objects within it."""
    for part in schema.get("anyOf", []):
        yield from fields(part, path)
    if "items" in schema:
        yield from fields(schema["items"], f"{path}[]")
    for key, field in schema.get("properties", {}).items():
        name = f"{path}.{key}".lstrip(".")
        yield f"**`{name}`**" if key in schema["required"] else f"`{name}`", type_text(field), meaning(field)
        yield from fields(field, name)


def parameters(operation):
    return [
        (f"`{each['name']}`", each["in"], type_text(each["schema"]), meaning(each))
        for each in operation["parameters"]
        if each["in"] != "path" and each["name"] != "Jobboard-Cluster"
    ]


def message(title, content, heading, seen):
    """A request's or response's body. `seen` has the heading under which each table first stood."""
    schema = content.get("content", {}).get("application/json", {}).get("schema")
    rows = tuple(fields(schema or {}))
    kind = f" ({type_text(schema)})" if schema and "properties" not in schema else ""
    text = f"**{title}**{kind}: {meaning(content)}".rstrip()
    if len(rows) > 1 and seen.setdefault(rows, heading) != heading:
        return [f"{text} The fields are as in {link(seen[rows])}."]
    return [text.removesuffix(":"), table(("field", "type", "meaning"), rows)]


def section(route, operation, common, seen):
    name, rows = operation["operationId"], parameters(operation)
    yield from (f"### {name}", f"`{route}`", operation["summary"], operation.get("description", ""))
    yield table(("parameter", "in", "type", "meaning"), [row for row in rows if row not in common])
    if shared := [row[0] for row in rows if row in common]:
        yield f"[Common parameters](#common-parameters): {', '.join(shared)}."
    if "requestBody" in operation:
        yield from message("Request", operation["requestBody"], name, seen)
    errors = []
    for status, response in operation["responses"].items():
        if "application/problem+json" not in response.get("content", {}):
            yield from message(f"Response {status}", response, name, seen)
        elif codes := [code for code in response["description"].split(", ") if code not in COMMON_ERRORS]:
            errors.append(f"{status} {quoted(codes)}")
    if errors:
        yield f"**Errors**: {'; '.join(errors)}."


def page(document, metrics):
    routes = {f"{method.upper()} {path}": each for path, methods in document["paths"].items() for method, each in methods.items()}
    common = [row for row, count in Counter(row for each in routes.values() for row in parameters(each)).items() if count > 4]
    errors = f"**Errors.** Each is a {link('Problem')}. The lists below omit the general codes: {quoted(sorted(COMMON_ERRORS))}."
    parts = [INTRODUCTION, "## Conventions", document["info"]["description"], errors]
    parts += ["## Common parameters", table(("parameter", "in", "type", "meaning"), common), "## Operations"]
    seen = {}
    for route, operation in routes.items():
        parts += section(route, operation, common, seen)
    parts.append("## Schemas")
    schemas = document["components"]["schemas"]
    for name, schema in sorted(schemas.items()):
        parts.append(f"### {name}")
        if name != "Job" and schema["properties"].keys() == schemas["Job"]["properties"].keys():
            parts.append(f"A {link('Job')} in which only {quoted(schema['required'])} is always present.")
        else:
            parts.append(table(("field", "type", "meaning"), list(fields(schema))))
    series = sorted(re.findall(r"^# HELP (\w+) (.*)\n# TYPE \1 (\w+)$", metrics, re.MULTILINE))
    rows = [(f"`{name}`", kind, text) for name, text, kind in series]
    parts += ["## Metrics", METRICS, table(("metric", "type", "meaning"), rows)]
    return "\n\n".join(filter(None, parts)) + "\n"


def test_the_http_reference_says_what_a_node_serves():
    # Only a node with TLS has all metrics.
    with Cluster(1) as cluster:
        cluster.start()
        text = page(cluster.ask("/openapi.json").json, cluster.ask("/metrics", cluster.admin).text)
    if os.environ.get("UPDATE_DOCS") == "1":
        PAGE.write_text(text, encoding="utf-8")
    assert PAGE.read_text(encoding="utf-8") == text, "run 'UPDATE_DOCS=1 Scripts/check-python -k reference'"
