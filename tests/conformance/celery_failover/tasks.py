"""A task for a worker with Celery's default settings."""

import os

import celery

app = celery.Celery("tasks", broker=os.environ["CONFORMANCE_BROKERS"], backend="rpc://")


@app.task(name="add")
def add(a, b):
    return a + b
