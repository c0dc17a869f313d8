"""The TypeScript library's types of answers are made from a node's OpenAPI document. `UPDATE_DOCS=1` rewrites them."""

import json
import os
import textwrap
from pathlib import Path
from typing import Any

from SecurityTests.secure import Cluster

FILE = Path(__file__).resolve().parents[2] / "Clients/typescript/src/net/wire.ts"
HEAD = "// The cluster's answers, generated from /openapi.json by Tests/WorldTests/test_typescript_wire.py. Don't edit."
#: The operations whose answers the library reads, besides those that give a job or a schedule.
OPERATIONS = [
    "claimFromBoards", "countJobs", "exchange", "followJob", "getAnswer", "getCaller", "keepSession", "listGroups", "listJobs",
    "listParents", "listSchedules", "listSteps", "openExchangeSession", "openSession", "watchEvents",
]
PRIMITIVES = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean", "null": "null"}
#: Stands for a space at which no line is broken.
GLUE = "\0"
Schema = dict[str, Any]


class Types:
    """Writes schemas as types, and notes which named ones they refer to."""

    def __init__(self, document: Schema) -> None:
        self.schemas: dict[str, Schema] = dict(document["components"]["schemas"])
        # The document repeats it wherever it is needed.
        self.schemas["Error"] = self.schemas["Problem"]["properties"]["error"]
        self.needed = ["Error"]

    def reference(self, name: str) -> str:
        if name not in self.needed:
            self.needed.append(name)
        return f"Wire{name}"

    def of(self, schema: Schema) -> str:
        if "$ref" in schema:
            return self.reference(schema["$ref"].rsplit("/", 1)[1])
        if "anyOf" in schema:
            return " | ".join(map(self.of, schema["anyOf"]))
        if "enum" in schema:
            return " | ".join(map(json.dumps, schema["enum"]))
        if "items" in schema:
            item = self.of(schema["items"])
            return f"({item})[]" if schema["items"].keys() & {"anyOf", "enum"} else f"{item}[]"
        if schema.get("properties") == self.schemas["Error"]["properties"]:
            return self.reference("Error")
        if "properties" in schema:
            return f"{{ {self.members(schema).removesuffix(';')} }}"
        return PRIMITIVES[schema["type"]] if "type" in schema else "unknown"

    def members(self, schema: Schema) -> str:
        required = schema.get("required", ())
        found = [f"{key}{'' if key in required else '?'}: {self.of(value)};" for key, value in schema["properties"].items()]
        return " ".join(member.replace(" ", GLUE) if len(member) < 100 else member for member in found)

    def declaration(self, name: str) -> str:
        schema = self.schemas[name]
        if name != "Job" and schema["properties"].keys() == self.schemas["Job"]["properties"].keys():
            job, always = self.reference("Job"), " | ".join(map(json.dumps, schema["required"]))
            return f"export type Wire{name} = Pick<{job}, {always}> & {{ [Key in keyof {job}]?: {job}[Key] | null }};"
        return f"export interface Wire{name} {{\n{wrapped(self.members(schema), '  ')}\n}}"


def wrapped(text: str, indent: str) -> str:
    lines = textwrap.fill(text, 130, initial_indent="  ", subsequent_indent=indent, break_long_words=False)
    return lines.replace(GLUE, " ")


def source(document: Schema) -> str:
    types = Types(document)
    operations = {each["operationId"]: each for methods in document["paths"].values() for each in methods.values()}
    answers = []
    for name in OPERATIONS:
        responses = operations[name]["responses"]
        schema = responses[min(responses)]["content"]["application/json"]["schema"]
        answers.append(wrapped(f"{name}: {types.of(schema)};", "    "))
    parts = [HEAD, "/** By the id of the operation. */\nexport interface Answers {\n" + "\n".join(answers) + "\n}"]
    # The list grows meanwhile.
    parts.extend(types.declaration(name) for name in types.needed)
    return "\n\n".join(parts) + "\n"


def test_the_typescript_library_has_the_types_of_the_http_reference() -> None:
    with Cluster(1) as cluster:
        cluster.start()
        text = source(cluster.ask("/openapi.json").json)
    if os.environ.get("UPDATE_DOCS") == "1":
        FILE.write_text(text, encoding="utf-8")
    assert FILE.read_text(encoding="utf-8") == text, "run 'UPDATE_DOCS=1 Scripts/check-python -k reference'"
