"""Django's tasks with at_most_once, computed keys and backoffs, and its worker with boards in order."""

import pytest
import test_django_options

pytestmark = pytest.mark.long
check = test_django_options.check


def test_keys_and_backoffs(check):
    check("""
        @task(takes_context=True, key=lambda user, depth: f"{user}:{depth}")
        def reindex(context, user, depth=2): pass

        @task(key=lambda *users: ",".join(users))
        def merge(*users): pass

        assert reindex.enqueue("ada").id == reindex.enqueue(depth=2, user="ada").id != reindex.enqueue("bob").id
        assert [each.fields["key"] for each in (merge.job("a", "b"), merge.using(key="own").job())] == ["a,b", "own"]
        with pytest.raises(jobboard.errors.InvalidArgument, match="parameters of reindex"):
            task(takes_context=True, key=lambda context, user, depth: "")(reindex.func)

        seen = []

        @task(backoff=lambda number, error: seen.append((number, type(error))) or 0, max_failures=2)
        def flaky(): raise ConnectionError

        assert outcome(run(flaky.enqueue())) == ("FAILED", 2, [ConnectionError] * 2)
        assert seen[0] == (1, ConnectionError)
    """)


def test_at_most_once_and_boards_in_order(check):
    check("""
        from django.core.management import call_command
        starts = []

        @task(at_most_once=True, max_failures=5)
        def pay(): starts.append(1); raise jobboard.Retry(0)

        @task(at_most_once=True, max_failures=5)
        async def apay(): starts.append(2); raise ConnectionError

        results = run(pay.enqueue(), apay.enqueue())
        assert [outcome(each)[:2] for each in results] == [("FAILED", 1)] * 2 and starts == [1, 2]
        assert [each.status for each in finished] == ["FAILED"] * 2

        @task
        def note(queue): starts.append(queue)

        for queue in ["default", "mail"] * 8:
            note.using(queue_name=queue).enqueue(queue)
        boards = ",".join(board.client_for(queue).board for queue in ("mail", "default"))
        call_command("jobboard_worker", "--board", boards, "--in-order", "--concurrency=1", "--until-idle=0")
        assert starts[2:] == ["mail"] * 8 + ["default"] * 8
    """)
