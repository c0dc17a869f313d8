"""Django's tasks as workflows."""

import pytest
import test_django_options

pytestmark = pytest.mark.long
check = test_django_options.check


def test_a_workflow_is_one_attempt_however_often_it_waits(check):
    check("""
        started, attempts, refunds = [], [], []
        signals.task_started.connect(lambda task_result, **_: started.append(task_result.task.name), weak=False)

        @task(queue_name="mail", convert=True)
        def due(days: int) -> datetime.date:
            return datetime.date(2030, 1, days)

        @task
        def refund(number, note):
            refunds.append((number, note))

        @task(takes_context=True, on_trash=refund)
        def order(context, number, note):
            attempts.append(context.attempt)
            jobboard.current().sleep("nap", 0)
            return jobboard.current().call("due", due.job(number)).day / jobboard.current().wait_for("divisor")

        @task(max_failures=2, backoff=0)
        async def second_try():
            await jobboard.current().asleep("nap", 0)
            if not jobboard.current().job.failures:
                raise OSError
            return await jobboard.current().acall_all("due", [due.job(1)]) == [datetime.date(2030, 1, 1)]

        good, bad, retried = run(order.enqueue(6, note="a"), order.enqueue(7, note="b"), second_try.enqueue())
        assert outcome(good) == ("RUNNING", 1, []) and good.started_at and good.id not in [each.id for each in finished]
        assert (outcome(retried), retried.return_value) == (("SUCCESSFUL", 2, [OSError]), True)
        order.client.signal(good.id, "divisor", 2), order.client.signal(bad.id, "divisor", 0)
        run(good, bad)
        assert (outcome(good), good.return_value) == (("SUCCESSFUL", 1, []), 3)
        assert (outcome(bad), refunds) == (("FAILED", 1, [ZeroDivisionError]), [(7, "b")])
        assert (set(attempts), started.count("order"), started.count("second_try")) == ({1}, 2, 2)
    """)


def test_a_chat_answers_and_a_step_s_failed_attempt_is_no_error_of_its_task(check):
    check("""
        tries = []

        def think():
            tries.append(1)
            jobboard.current().emit("tokens", len(tries))
            return 1 / (len(tries) - 1)

        @task(key=lambda room: room, backoff=0)
        def chat(room):
            while (request := jobboard.current().next_request("say")).value != "bye":
                request.answer(jobboard.current().step(f"think {request.number}", think))

        job = chat.post_with_signal("say", "hello", "lobby")
        assert board.ask(chat.app, job, "say", "more") == 0.5
        assert chat.post_with_signal("say", "bye", room="lobby").uuid == job.uuid
        assert outcome(run(chat.get_result(job.uuid))) == ("SUCCESSFUL", 1, []) and board.emitted(job, "tokens") == [2, 3]
    """)


def test_a_task_races_continues_and_outlives_its_default_limit(check):
    check("""
        @task(queue_name="mail", convert=True)
        def due(days: int) -> datetime.date:
            return datetime.date(2030, 1, days)

        @tasks.task(priority=10)
        def counting(left, total=0):
            if not left:
                return total
            _, day = jobboard.current().first("due", jobboard.Sleep("1h"), jobboard.Call(due.job(left)))
            jobboard.current().continue_with(left - 1, total=total + day.day)

        @task(backoff=0)
        def flaky():
            for number in range(21):
                jobboard.current().step(f"step {number}", int)
                1 / (jobboard.current().job.failures > number)

        counted, survived = run(counting.using(priority=-10).enqueue(3), flaky.enqueue())
        assert (outcome(counted), counted.return_value, counted.task.priority) == (("SUCCESSFUL", 1, []), 6, -10)
        assert [each.status for each in finished if each.id in (counted.id, survived.id)] == ["SUCCESSFUL"] * 2
    """)


def test_a_child_with_django_s_default_priority_gets_its_caller_s(check):
    check("""
        @task
        def child():
            return jobboard.current().job.priority

        @task(priority=10)
        def caller():
            return jobboard.current().call_all("child", [child.job(), child.using(priority=-1).job()])

        run(result := caller.enqueue())
        assert result.return_value == ["HIGH", "LOW"]
    """)


def test_a_caught_error_leads_every_run_the_same_way(check):
    check("""
        effects = []

        def fail_once(name):
            effects.append(name)
            if effects.count(name) == 1:
                raise ConnectionError

        @tasks.task
        def pay():
            flow = jobboard.current()
            try:
                flow.step("card", lambda: fail_once("card"))
            except jobboard.errors.StepFailed:
                flow.step("invoice", lambda: effects.append("invoice"))
            flow.sleep("resume", 0)

        @tasks.task
        def order():
            flow = jobboard.current()
            try:
                flow.step("ship", lambda: fail_once("ship"))
            except jobboard.errors.StepFailed:
                flow.step("refund", lambda: effects.append("refund"))
                flow.sleep("resume", 0)
                raise

        assert outcome(run(pay.enqueue())) == ("SUCCESSFUL", 1, [])
        assert outcome(run(order.enqueue())) == ("FAILED", 1, [jobboard.errors.StepFailed])
        assert effects == ["card", "invoice", "ship", "refund"]
    """)


def test_plain_tasks_and_receivers_enqueue_freely_but_a_workflow_needs_a_step(check):
    check("""
        board.client.configure(first_backoff="1h", longest_backoff="1h")
        mails = []

        @tasks.task
        def mail(text):
            mails.append(text)

        @tasks.task
        def order(*actions):
            for action in actions:
                if action == "step":
                    jobboard.current().step("mail", lambda: mail.enqueue("in a step").id)
                else:
                    mail.enqueue(action)

        def notify(signal, task_result, **_):
            if task_result.args == ["step"]:
                mail.enqueue("started" if signal is signals.task_started else "finished")

        signals.task_started.connect(notify), signals.task_finished.connect(notify)
        for actions in ["plain"], ["step"]:
            assert outcome(run(order.enqueue(*actions))) == ("SUCCESSFUL", 1, [])
        assert sorted(mails) == ["finished", "in a step", "plain", "started"]
        early, late = run(order.enqueue("early", "step"), order.enqueue("step", "late"))
        assert outcome(early) == ("FAILED", 1, [jobboard.errors.InvalidArgument])
        assert (late.status, late.errors, "late" in mails) == ("READY", [], False)
        assert late.id not in [each.id for each in finished]

        from django.core.management import call_command
        out, count = io.StringIO(), len(mails)
        with contextlib.redirect_stdout(out), pytest.raises(SystemExit, match="1"):
            call_command("jobboard_worker", "--check")
        assert out.getvalue().startswith(late.id) and "a post outside a step" in out.getvalue() and len(mails) == count
    """)


def test_a_step_can_enqueue_and_a_child_s_arguments_are_compared_one_by_one(check):
    check("""
        @task
        def mail(to, urgent=False):
            return to

        @task
        def order(later):
            run = jobboard.current()
            sent = run.step("mail", lambda: mail.enqueue("ada"))
            return sent, run.call("copy", mail.using(priority=1).job(later, urgent=True) if run.job.steps else mail.job("bob"))

        same, other = run(order.enqueue("bob"), order.enqueue("eve"))
        assert mail.get_result(same.return_value[0]).return_value == "ada" and same.return_value[1] == "bob"
        assert "other arguments" in mail.client.get(other.id).held.reason
    """)


def test_a_child_s_argument_is_the_same_by_position_and_by_name(check):
    check("""
        @task(takes_context=True)
        def ship(context, carrier, *more):
            return carrier

        @task
        def order():
            is_later = jobboard.current().job.steps
            jobs = [ship.job(carrier="ups"), ship.job(carrier="dhl")] if is_later else [ship.job("dhl"), ship.job("ups", 1)]
            return jobboard.current().call_all("ship", jobs)

        assert run(order.enqueue()).return_value == ["ups", "dhl"]
    """)
