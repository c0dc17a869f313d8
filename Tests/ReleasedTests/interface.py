"""Lists the names that a program offers: commands, options, variables, routes, schemas and metrics."""

import json
import re
import urllib.request

from jobboard._nodes import TIMEOUT, wait_for

# Options that have no variable (Docs/CommandLine.md).
_ONLY_TYPED = {"yes", "all", "where", "reset", "rejoin", "insecure", "idempotency-key", "help", "version"}
# Labels whose values are names that queries and alerts select by.
_NAMED_LABELS = {"state", "reason", "budget", "event"}


def commands(cluster):
    """Maps each command, such as "board set", to its arguments. Hidden ones and aliases are included."""
    found = {}

    def visit(command, words):
        found[" ".join(words)] = [_argument(argument, words) for argument in command.get("arguments", [])]
        for child in command.get("subcommands", []):
            for name in (child["commandName"], *child.get("aliases", [])):
                if name != "help":
                    visit(child, [*words, name])

    visit(json.loads(cluster.run(["--experimental-dump-help"]).stdout)["command"], [])
    return found


def _argument(argument, words):
    names = [("--" if name["kind"] == "long" else "-") + name["name"] for name in argument.get("names", [])]
    long_name = next((name[2:] for name in names if name.startswith("--")), None)
    variable = None
    if long_name and long_name not in _ONLY_TYPED:
        named = re.search(r"\[env: (\w+)\]", argument.get("abstract", ""))
        variable = named[1] if named else "_".join(["jobboard", *words, long_name]).upper().replace("-", "_")
    return {
        "kind": argument["kind"], "names": names, "variable": variable, "optional": argument["isOptional"],
        "repeating": argument["isRepeating"], "values": argument.get("allValues", []), "default": argument.get("defaultValue"),
    }


def _fetch(port, path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
        f"http://127.0.0.1:{port}{path}", timeout=TIMEOUT
    ) as response:
        return response.read().decode()


def routes(cluster):
    """A line for each fact in the OpenAPI document that a client can rely on."""
    document = json.loads(_fetch(cluster.http_port, "/openapi.json"))
    schemas = document["components"]["schemas"]

    def facts(schema, place, is_request):
        if "$ref" in schema:
            schema = schemas[schema["$ref"].rpartition("/")[2]]
        for part in (*schema.get("anyOf", []), *schema.get("allOf", []), *schema.get("oneOf", [])):
            yield from facts(part, place, is_request)
        types = schema.get("type", [])
        yield from (f"{place} can be {name}" for name in ([types] if isinstance(types, str) else types))
        yield from (f"{place} can be {json.dumps(value)}" for value in schema.get("enum", []))
        if "items" in schema:
            yield from facts(schema["items"], f"{place}[]", is_request)
        for name, child in schema.get("properties", {}).items():
            yield f"{place}.{name} exists"
            if is_request != (name in schema.get("required", [])):
                yield f"{place}.{name} is {'optional' if is_request else 'always present'}"
            yield from facts(child, f"{place}.{name}", is_request)

    found = {f"schema {name} exists" for name in schemas}
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            route = f"{method.upper()} {path}"
            found.add(f"{route} is {operation['operationId']}")
            for parameter in operation.get("parameters", []):
                place = f"{route} {parameter['in']} {parameter['name']}"
                found |= {f"{place} exists", *facts(parameter["schema"], place, True)}
                if not parameter.get("required"):
                    found.add(f"{place} is optional")
            for status, message in {"request": operation.get("requestBody", {}), **operation["responses"]}.items():
                for media, content in message.get("content", {}).items():
                    place = f"{route} {status} {media} body"
                    found |= {f"{place} exists", *facts(content.get("schema", {}), place, status == "request")}
    return found


def metrics(cluster):
    """A line for the type and for each label of every metric, from the nodes and from `status --metrics`."""

    def counts_an_event():
        cluster.run(["post", "a"]).check_returncode()
        return 'event="POSTED"' in _fetch(cluster.http_port, "/metrics")

    # Some metrics appear only once there is something to count.
    _fetch(cluster.http_port, "/v1/boards")
    wait_for(counts_an_event, "a metric that counts events")
    # The boards' gauges come from a periodic sample.
    wait_for(lambda: "jobboard_board_jobs{" in _fetch(cluster.http_port, "/metrics"), "a board's gauges")
    texts = [("/metrics", _fetch(node["http_port"], "/metrics")) for node in cluster.nodes.values()]
    found = set()
    for source, text in [*texts, ("status --metrics", cluster.run(["status", "--metrics"]).stdout)]:
        found |= {f"{source} {name} is a {kind}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE)}
        for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, re.MULTILINE):
            for label, value in re.findall(r'(\w+)="([^"]*)"', labels):
                found.add(f"{source} {name} has {label}" + (f"={value}" if label in _NAMED_LABELS else ""))
    return found
