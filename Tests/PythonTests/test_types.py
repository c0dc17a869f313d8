import pytest

pytestmark = pytest.mark.long
pytest.importorskip("mypy")


def test_a_type_checker_sees_the_arguments_of_tasks_and_clients(project):
    project.write(
        "user.py",
        """\
        import jobboard
        app = jobboard.App()
        @app.task(max_failures=5)
        def resize(file: str, width: int) -> int: return width
        async def main() -> None:
            resize.using(delay=60).post(file="cat.png", width=resize("cat.png", 1))
            resize.post(file="cat.png", width="wide")
            await resize.apost(file="cat.png")
            jobboard.Client().post("x", delay=1).uuid.upper()
            jobboard.Client().post("x", dely=1)
            (await jobboard.AsyncClient().count()).upper()
            resize.using(after=resize.post("cat.png", 1), group="g").schedule(every=60).set(file="cat.png", width=1)
            resize.schedule(cron="@daily").set(file="cat.png", width="wide")
        """,
    )
    _, output = project.run("-m", "mypy", "--strict", "user.py")
    assert [line.split(":")[1] for line in output.splitlines() if ": error:" in line] == ["7", "8", "10", "11", "13"], output
