"""A Celery application that queues one task for itself."""

from celery import Celery

from .job import export

app = Celery("exports", broker="redis://localhost:6379/1")


def run() -> None:
    export(dict)


app.task(run).delay()
