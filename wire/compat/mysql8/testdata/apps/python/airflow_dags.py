"""A DAG with mapped tasks that produces an asset, and a DAG that the asset starts."""
from airflow.sdk import DAG, Asset, task

total = Asset("total")

with DAG("produce", tags=["sums"], is_paused_upon_creation=False):
    @task
    def square(n):
        return n * n

    @task(outlets=[total])
    def add(squares):
        return {"🐼": sum(squares)}

    add(square.expand(n=[2, 3]))

with DAG("consume", schedule=[total], is_paused_upon_creation=False):
    @task
    def report():
        return "done"

    report()
