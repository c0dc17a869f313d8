import re

import pytest

pytestmark = pytest.mark.long
pytest.importorskip("mypy")


def test_a_type_checker_sees_the_arguments_and_results_of_tasks_and_clients(project):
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
        @app.task(timeout="1m", backoff=jobboard.Backoff(5), retry_on=(OSError, KeyError), convert=True)
        async def fetch(url: str) -> bytes:
            reveal_type(jobboard.current().step("a", lambda: 1.5))
            reveal_type(await jobboard.current().astep("b", lambda: fetch(url)))
            return b""
        async def handles(bare: jobboard.JobHandle) -> None:
            reveal_type(resize.post("cat.png", 1).result())
            reveal_type(fetch.using(delay=1).post("u").result())
            reveal_type(await (await fetch.apost("u")).aresult())
            reveal_type(bare.result())
            await handles(resize.post("cat.png", 1))
            resize.using(timeout=1)
        @app.task(batch=500, batch_wait="1s", max_failures=5)
        async def index(numbers: list[int]) -> list[str | Exception] | None: return None
        index.using(delay=1).post(7), index([7])
        index.post([7])
        """,
    )
    _, output = project.run("-m", "mypy", "--strict", "user.py")
    assert re.findall(r":(\d+): error:", output) == ["7", "8", "10", "11", "13", "25", "29"], output
    revealed = re.findall(r'Revealed type is "(?:builtins\.)?(.*)"', output)
    assert revealed == ["float", "bytes", "int", "bytes", "bytes", "Any"], output
