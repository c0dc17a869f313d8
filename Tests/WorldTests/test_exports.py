"""Exports and damaged files, which must not be misread as jobs."""

import pytest


@pytest.mark.parametrize("column", ["key", "Group", "priority", "board", "tags", "delay"])
def test_a_column_of_an_export_sets_no_option_unasked(shell, client, column):
    assert f'the column "{column}" may be data' in shell("post", "a", "--from", "-", stdin=f"sku,{column}\n1,".encode(), status=2)
    assert client.count() == 0


def test_a_row_that_is_dropped_for_other_work_is_reported(shell, client):
    table = b"name,key,sku\na,k,1\na,k,1\na,k,2"
    assert "1 row not posted" in (output := shell("post", "--from", "-", stdin=table, status=4))
    assert 'the "key" of line 4' in output
    shell("post", "--from", "-", "--on-conflict", "same", stdin=table)


@pytest.mark.parametrize(
    ("text", "details"),
    [
        ('id,"Amount\n(EUR)"\n1,5\n2,6\n', [{"id": "1", "Amount\n(EUR)": "5"}, {"id": "2", "Amount\n(EUR)": "6"}]),
        ("a;b, c\nann;1,50\nbob;2", [{"a": "ann", "b, c": "1,50"}, {"a": "bob", "b, c": "2"}]),
        ("sep=;\nKunde;Betrag, netto\nann;1,50", [{"Kunde": "ann", "Betrag, netto": "1,50"}]),
        ("a;b;c, d\n1;2;3,5", [{"a": "1", "b": "2", "c, d": "3,5"}]),
        ("a\tb,c,d\n1\t2,3,4", [{"a": "1", "b,c,d": "2,3,4"}]),
    ],
)
def test_titles_may_have_newlines_and_commas(shell, client, text, details):
    shell("post", "a", "--from", "-", stdin=text.encode())
    assert [job.details for job in client.jobs()] == details


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("Kunde;Betrag, netto\nann;1,50", "such as sep=;"),
        ("Customers\nid;mail\n1;a", "above the header"),
        ("id,amount\n1,5\nTotal,5", "line 3: this looks like a row of totals"),
        ("id,amount\n,$\n1,5", "line 2: this looks like a row of units"),
    ],
)
def test_an_ambiguous_table_is_refused(shell, client, text, cause):
    assert cause in shell("post", "a", "--from", "-", stdin=text.encode(), status=2) and client.count() == 0


@pytest.mark.parametrize(
    ("header", "good", "bad"),
    [
        ("name,x\n", "a,1", 'b,"big" dog'),
        ("name,x\n", "a,1", "\0\0\0"),
        ("", '{"name":"a"}', "\0\0\0"),
        pytest.param("name,x\n", "a,1", "b,LONG", marks=pytest.mark.long),
        pytest.param("", '{"name":"a"}', '{"name":"b","details":"LONG"}', marks=pytest.mark.long),
    ],
)
def test_a_damaged_row_is_set_aside(shell, client, header, good, bad):
    bad = bad.replace("LONG", "x" * (9 << 20))
    text = f"{header}{good}\n{good}\n{bad}\n{good}\n".encode()
    shell("post", "--from", "-", "--skip-bad", "bad", stdin=text, status=4)
    assert (shell.folder / "bad").read_text() == f"{header}{bad}\n" and client.count() == 3
