"""Job files, details, cluster files and secrets, as people and their programs save them."""

import json
import lzma
import re
from pathlib import Path

import pytest
from jobboard.testing import LocalCluster, TestBoard

JOBS = [{"name": "é", "priority": "HIGH", "details": {"to": 'a, "b"\nc'}}, {"name": "two", "details": {"to": "€"}}]
LINES = "".join(json.dumps(job, ensure_ascii=False) + "\n" for job in JOBS)
TEXTS = {
    "lines": LINES,
    "array": json.dumps(JOBS),
    "pretty": "\n".join(json.dumps(job, indent=2) for job in JOBS),
    "pretty array": json.dumps(JOBS, indent=0),
    "csv": 'name,priority,to\né,high,"a, ""b""\nc"\ntwo,,€',
    "spreadsheet": 'sep=;\nJobs, March;;\n;;\n"Name"; PRIORITY ;to;\né;High;"a, ""b""\nc";\n;;;\n two ;;€;\n\n',
    "tsv": 'to\tname\tpriority\n"a, ""b""\nc"\té\thigh\n€\ttwo\n',
}


def test_details_may_be_nested_128_deep_in_every_form(shell):
    deep = "[" * 128 + "]" * 128
    job = f'{{"name": "a", "details": {deep}}}'
    for text in (job, f"[{job}]", f"name,details\na,{deep}"):
        shell("post", "--from", "-", stdin=text.encode())
    uuid = shell("post", "a", "--details", deep, "-o", "id").strip()
    shell("claim", uuid, "--who", "w")
    shell("consume", uuid, "--who", "w", "--result", deep, "--post", job)
    assert shell("list").count(deep) == 4
    assert "128" in shell("post", "--from", "-", stdin=job.replace(deep, f"[{deep}]").encode(), status=2)


@pytest.mark.long
@pytest.mark.parametrize("kind", TEXTS)
def test_every_form_of_a_job_file_gives_the_same_jobs(shell, client, kind):
    forms = [
        ("utf-8", "\n"),
        ("utf-8-sig", "\r\n"),
        ("utf-16", "\r\n"),
        ("utf-16-be", "\r"),
        ("utf-32", "\n"),
        ("cp1252", "\r\n"),
    ]
    for encoding, end in forms:
        options = ["--encoding", "windows-1252"] * (encoding == "cp1252")
        mark = "\ufeff" * (encoding == "utf-16-be")
        shell("post", "--from", "-", *options, stdin=(mark + TEXTS[kind].replace("\n", end)).encode(encoding))
    found = [(job.name, job.priority, job.details) for job in client.jobs()]
    assert found == [("é", "HIGH", JOBS[0]["details"])] * len(forms) + [("two", "NORMAL", JOBS[1]["details"])] * len(forms)


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32-le"])
def test_a_wide_file_without_a_byte_order_mark_is_refused(shell, client, encoding):
    assert "byte order mark" in shell("post", "--from", "-", stdin='{"name": "a"}\n'.encode(encoding), status=2)
    assert not list(client.jobs())


@pytest.mark.parametrize(
    "text",
    [
        '{"details": {"width": "3"}}\n{"name": "resize", "details": {"width": "4"}}',
        "width\n3\n4",
        "\ufeffsep=;\r\n;;\r\nwidth;priority\r\n3;\r\nwidth;priority\r\n4;normal\r\n",
        "name,width\n,3\nresize,4",
        "```csv\nwidth\n3\n4\n```",
    ],
)
def test_the_command_line_can_name_the_jobs_of_a_file(shell, client, text):
    shell("post", "resize", "--from", "-", "--as-options", stdin=text.encode())
    assert [(job.name, job.details) for job in client.jobs()] == [("resize", {"width": "3"}), ("resize", {"width": "4"})]


@pytest.mark.parametrize(
    ("text", "details"),
    [
        ("Name,email,key\nAda,a@b,k", {"Name": "Ada", "email": "a@b"}),
        ('{"name": "Ada", "key": "k"}', {"name": "Ada"}),
        ('[{"age": 36, "state": "complete", "key": "k"}]', {"age": 36, "state": "complete"}),
    ],
)
def test_the_data_of_named_rows_becomes_details(shell, client, text, details):
    command = ("post", "welcome", "--from", "-")
    assert '"key" may be data' in shell(*command, "--skip-bad", "bad", stdin=text.encode(), status=2) and client.count() == 0
    assert f"went into the details: {', '.join(details)}" in shell(*command, "--as-options", stdin=text.encode())
    shell("post", "welcome", "--from", "-", "--as-details", stdin=text.encode())
    jobs = [(job.name, job.details, job.key) for job in client.jobs()]
    assert jobs == [("welcome", details, "k"), ("welcome", details | {"key": "k"}, None)]


@pytest.mark.parametrize(
    ("header", "own", "other"),
    [
        ("", '{"name":"delete-account","details":{}}', '{"name":"welcome","details":{}}'),
        ("", '{"Name":"Ada","name":"delete-account","details":{}}', '{"Name":"welcome","maxFailures":3,"Details":{}}'),
        ("Name,details\n", "delete-account,{}", "welcome,"),
    ],
)
def test_a_row_that_is_plainly_another_job_is_refused(shell, client, header, own, other):
    text = f"{header}{other}\n{own}\n".encode()
    assert 'a job called "welcome"' in shell("post", "delete-account", "--from", "-", "--skip-bad", "bad", stdin=text, status=4)
    assert (shell.folder / "bad").read_text() == f"{header}{other}\n" and client.count() == 1


def test_a_row_with_everyday_words_or_other_keys_is_data(shell, client):
    rows = ['{"name": "Ada", "sku": 1, "details": {"colour": "red"}}', '{"name": "Ada", "max_failures": 3}']
    for text in ["name,delay\nAda,5m", *rows]:
        shell("post", "welcome", "--from", "-", "--as-options", stdin=text.encode())
    assert [(job.details["name"], job.max_failures) for job in client.jobs()] == [("Ada", None), ("Ada", None), ("Ada", 3)]


def test_keys_that_jobs_have_gained_stay_data(shell, client):
    shell("post", "report", "--from", "-", stdin=b'{"warnings": ["x"], "details": {"a": 1}}\n{"lost_signals": 3}')
    assert [job.details for job in client.jobs()] == [{"warnings": ["x"], "a": 1}, {"lost_signals": 3}]


def test_no_new_key_of_jobs_is_dropped_from_a_row(shell, client):
    released = Path(__file__).parents[1] / "ReleasedTests/Releases/0.6.0/interface.json.xz"
    known = set(re.findall(r"body\.(\w+) exists", lzma.decompress(released.read_bytes()).decode()))
    reference = (Path(__file__).parents[2] / "Sources/Core/WireFormat/JSON/JobField+Table.swift").read_text()
    gained = sorted(set(re.findall(r'JobField\(\s*"(\w+)"', reference)) - known | {"claimed_on", "held", "strict"})
    for key in gained:
        shell("post", "report", "--from", "-", stdin=json.dumps({key: 1}).encode())
    assert [job.details for job in client.jobs()] == [{key: 1} for key in gained]


def test_a_post_that_meets_its_key_is_silent_outside_a_terminal(shell):
    printed = [shell("post", "report", "--key", "k", "--details", number, "-o", "id") for number in (1, 2)]
    assert printed[0] == printed[1]


def test_no_data_of_a_named_row_is_lost_silently(shell):
    assert "ignored" not in shell("post", "a", "--from", "-", stdin=b'[{"to": 1, "state": "CA"}, {"state": "NY"}]')
    assert "into the details: owner" in shell("post", "a", "--from", "-", stdin=b'{"owner": "Ada"}')
    assert "keeps them): owner" in shell("post", "a", "--from", "-", stdin=b'{"owner": "Ada", "details": 1}')
    for text in ('{"to": 1, "details": {"to": 2}}', '{"to": 1, "details": 2}', "priority\nurgent", shell("list", "-o", "jsonl")):
        assert "--as-details" in shell("post", "b", "--from", "-", stdin=text.encode(), status=2)


def test_options_give_a_row_what_they_give_a_single_job(shell, client):
    parent = client.post("parent", group="first").uuid
    options = f"""--details 1 --priority high --group g --tag t --lease 1m --max-run 1h --max-failures 2 --max-lost-claims 3
        --on-trash undo --book {parent}:b --key-until claimed --not-before 2099-01-01T00:00Z --after {parent[:8]}
        --after-group first --after-failed wait -o jsonl""".split()
    single = json.loads(shell("post", "a", "--key", 1, *options))
    row = json.loads(shell("post", "a", "--from", "-", *options, stdin=b"key\n2").splitlines()[0])
    assert {key for key in single if single[key] != row[key]} <= {"uuid", "key", "position", "created_on", "last_modified"}


def test_a_row_overrides_the_options(shell, client):
    table = b"priority,not_before,key,to\nnormal,2099-01-01T00:00Z,,a\n,,k,b\n,,k,c"
    options = ["--priority", "low", "--delay", "1h", "--on-conflict", "replace", "--details", '{"to":0,"n":1}']
    shell("post", "a", "--from", "-", *options, stdin=table)
    jobs = [(job.priority, job.not_before.year == 2099, job.details) for job in client.jobs()]
    assert jobs == [("NORMAL", True, {"to": "a", "n": 1}), ("LOW", False, {"to": "c", "n": 1})]


def test_a_title_above_json_is_not_taken_for_a_header(shell):
    assert "line 1: invalid JSON" in shell("post", "a", "--from", "-", stdin=b'Sizes\n{"details": 1}', status=2)


def test_a_job_with_a_schedule_is_not_silently_posted_once(shell, client):
    assert "schedule set" in shell("post", "--from", "-", stdin=b'{"name": "a", "schedule": "0 2 * * *"}', status=2)
    assert "posted only once" in shell("post", "--from", "-", stdin=b'{"name": "b", "schedule": "nightly"}')
    assert [job.name for job in client.jobs()] == ["b"]


def test_a_table_has_typed_fields_and_says_where_its_other_columns_go(shell, client):
    table = b'name,Max Failures,delay,tags,details,id\nx,3.0,1h30m,a b,"{""n"": 1}",007\n'
    assert "these columns went into the details: id" in shell("post", "--from", "-", stdin=table)
    (job,) = client.jobs()
    assert (job.max_failures, job.tags, job.details) == (3, ("a", "b"), {"n": 1, "id": "007"})
    assert (job.not_before - job.created_on).total_seconds() == 5400


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (b'{"name": "a"}\n{\n  "name": "b",\n}\n', "line 4, column 1: a comma before }"),
        (b'[{"name": "a"}', "ends too early"),
        (b'{"name": "caf\xe9"}', "not UTF-8"),
        (b"name\ncaf\xe9", "--encoding windows-1252"),
        (b'name,x\n"a,b\n', "line 2: a closing quote is missing"),
        (b"name,x\na,b,c\n", "column 3 has no header"),
        (b"name,delay_ms\na,1.500\n", "such as 1500"),
        (b"name,not_before\na,2027-01-05 09:00\n", "no time zone"),
        (b"name,Name\na,b\n", 'two columns are "name"'),
        (b"uuid,name,state\n0192f0c1-0000-7000-8000-000000000001,pay,TRASHED\n", "this TRASHED job would run again"),
        (b"task,x\na,b\n", 'a column called "name"'),
        (b"PK\x03\x04", "save the sheet as CSV"),
    ],
)
@pytest.mark.long
def test_a_refusal_names_its_cause(shell, client, text, cause):
    output = shell("post", "--from", "-", stdin=text, status=2)
    assert cause in output and output.count("\n") == 1 and client.count() == 0, output


def test_a_first_row_is_not_taken_for_a_header(shell, client):
    for text in (b"ann@example.com\nbob@example.com", b"7,https://example.com/a\n8,https://example.com/b"):
        assert "add a header" in shell("post", "mail", "--from", "-", stdin=text, status=2)
    assert client.count() == 0
    shell("post", "mail", "--from", "-", stdin=b"@odata.id,Price @ 5.5%\n7,8")
    assert client.count() == 1


def test_a_broken_line_does_not_swallow_the_next(shell, client):
    bad = ["garbage", '{"name": "open"', '{"name": "quote}', '{"name": "a"} extra', "[INFO] x", "[1,2", '{"name":', '{"a": 1,']
    shell(
        "post",
        "--from",
        "-",
        "--skip-bad",
        "bad",
        stdin="".join(f'{line}\n{{"name": "ok"}}\n' for line in bad).encode(),
        status=4,
    )
    assert (shell.folder / "bad").read_text().splitlines() == bad and client.count() == len(bad)


@pytest.mark.parametrize(
    "text",
    [
        '{\n"name":"a",\n"details":[\n{\n"name":"inner"\n}\n]\n}',
        '{"name":"a","details":\n{"name":"inner"}\n}',
        '{"name":"a",\r"details":\r{"x":1}}\n',
        "\ufeffname,key\n\ufeffName,Key\na,\n",
        "```\n| name | key |\n|---|:--|\n| a | |\n```\n",
    ],
)
@pytest.mark.long
def test_nothing_but_a_job_is_posted(shell, client, text):
    shell("post", "--from", "-", stdin=text.encode())
    assert [job.name for job in client.jobs()] == ["a"]


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ('name\tnote\na\t"hello\nb\t5" disk\n', "line 2: text follows a closing quote"),
        ("Name,Weekly export\n\nname,priority\na,high\n", "line 3: this looks like a header"),
        ("name,file\na,x\nfile,name\ny,b\n", "line 3: this looks like a header"),
        ("By owner, name, date\nname;priority\na;high\n", "line 2: this looks like a header"),
        ('{"name":"a"}\n{"name":""}\n{"name":"c"}\n', "standard input, line 2: "),
    ],
)
@pytest.mark.long
def test_a_doubtful_file_posts_nothing(shell, client, text, cause):
    assert cause in shell("post", "--from", "-", stdin=text.encode(), status=2) and client.count() == 0


@pytest.mark.long
def test_a_table_can_be_continued_and_its_refused_rows_posted_again(shell, client):
    table = b"name,priority\na,low\nb,urgent\nc,low\n"
    assert "continue with --skip 1" in shell("post", "--from", "-", "--batch", 1, stdin=table, status=2)
    shell("post", "--from", "-", "--skip", 1, "--skip-bad", "bad", stdin=table, status=4)
    shell("post", "--from", "-", stdin=(shell.folder / "bad").read_bytes().replace(b"urgent", b"low"))
    assert [job.name for job in client.jobs()] == ["a", "c", "b"]


@pytest.mark.long
def test_an_array_may_be_longer_than_any_line(shell, client):
    shell("post", "--from", "-", stdin=json.dumps([{"name": "x", "details": "y" * 100_000}] * 30).encode())
    assert client.count() == 30


@pytest.mark.long
def test_moving_jobs_leaves_nothing_behind_silently(shell):
    with LocalCluster() as old, LocalCluster() as new, TestBoard(old) as source, TestBoard(new) as target:
        client, mail = source.client, source.client.using(board="mail")
        client.post("held", key="k", key_for=0.001, delay=3600)
        client.claim(client.post("running", expires_after=3600), lease=3600)
        mail.trash(mail.post("bad", key="shared"), "why")
        mail.post("live", key="shared", lease=77, delay=3600)
        mail.consume(mail.claim(mail.post("done")))
        del shell.variables["JOBBOARD_BOARD"]
        listed = shell(
            "list",
            "--all-boards",
            "--state",
            "unclaimed,claimed,trashed,complete",
            "-o",
            "jsonl",
            "--config",
            old.folder / "cluster.json",
        )
        command = ("post", "--from", "-", "--keep-state", "--config", new.folder / "cluster.json")
        output = shell(*command, stdin=listed.encode())
        assert "posted 0 jobs (4 duplicates)" in shell(*command, stdin=listed.encode())
        for note in ("1 job claimed before", "2 jobs copied without a key", "1 job left out"):
            assert note in output
        assert [job.name for job in target.client.using(board=source.name).jobs()] == ["held", "running"]
        assert list(target.client.using(board=source.name).jobs())[1].expires_on
        (trashed,) = target.client.using(board="mail").jobs(state="trashed")
        assert (trashed.state, trashed.last_failure) == ("TRASHED", "why")
        live = json.loads(shell("list", "--board", "mail", "--config", new.folder / "cluster.json"))
        assert (live["name"], live["key"], live["lease_ms"]) == ("live", "shared", 77_000)


def test_a_given_board_overrides_the_file(shell, client):
    assert "instead of the listed one" in shell("post", "--from", "-", stdin=b'{"name": "a", "board": "elsewhere"}')
    assert client.count() == 1


def test_details(shell, client):
    (shell.folder / "details.json").write_text('{"é": 1}\r\n', "utf-16")
    shell("post", "x", "--details", "@details.json")
    assert next(client.jobs()).details == {"é": 1}
    assert "for a file, write @details.json" in shell("post", "x", "--details", "details.json", status=2)
    assert "line 1, column 2: JSON needs straight double quotes" in shell("post", "x", "--details", "{'a': 1}", status=2)
    assert "larger than" in shell("post", "x", "--details", "@/dev/zero", status=2)


def check(shell, path="cluster.json", **options):
    return shell("serve", "--check", "--node", 1, "--config", path, **options)


@pytest.mark.long
def test_cluster_files(shell):
    node = shell.cluster(log_level="INFO", data="~/jb").nodes[1]
    text = (shell.folder / "cluster.json").read_text().replace(str(node["peer_port"]), f'"{node["peer_port"]}"')
    text = "// Orders\r\n" + text.replace("}]", "},] /* one */")
    for encoding in ("utf-8", "utf-8-sig", "utf-16"):
        output = check(shell, "/dev/stdin", stdin=text.encode(encoding), variables={"HOME": str(shell.folder)})
        assert f"data folder {shell.folder}/jb/node-1" in output
    (shell.folder / "~/jb").mkdir(parents=True)
    assert "existing folder named ~" in check(shell)
    assert "line 2, column 3" in check(shell, "/dev/stdin", stdin=b'{\n  cluster: "c"}', status=2)
    assert "larger than" in check(shell, "/dev/zero", status=2)


@pytest.mark.long
@pytest.mark.parametrize(("start", "end", "cause"), [("\ufeff", "", "byte order mark"), ("", " ", "ends with white space")])
def test_an_invisible_part_of_a_secret_is_named(shell, start, end, cause):
    shell.cluster(secret_file="secret")
    (shell.folder / "secret").write_text(f"{start}9f3c1b7e5a2d4c60818f0e6b7d5a3c21{end}\r\n")
    (shell.folder / "secret").chmod(0o600)
    assert cause in check(shell)
