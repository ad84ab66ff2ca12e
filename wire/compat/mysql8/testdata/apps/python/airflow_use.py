"""Migrates Airflow, lets its scheduler run two DAGs, and reads the pages of its API. Results go to descriptor 3."""
import os
import subprocess
import time

import httpx

os.environ.update(AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS="true", AIRFLOW__CORE__PARALLELISM="1", AIRFLOW__API__HOST="127.0.0.1",
                  AIRFLOW__API_AUTH__JWT_SECRET="s" * 64, AIRFLOW__WORKERS__EXECUTION_API_TIMEOUT="120")
out = open(3, "w", buffering=1)
api = httpx.Client(base_url="http://127.0.0.1:8080", timeout=120, trust_env=False)


def airflow(words):
    subprocess.run(["airflow", *words.split()], check=True)


def call(path, body=None):
    return api.request("POST" if body else "GET", path, json=body).raise_for_status().json()


def wait(condition):
    for _ in range(150):
        assert all(service.poll() is None for service in services)
        try:
            if result := condition():
                return result
        except httpx.ConnectError:
            pass
        time.sleep(2)
    raise TimeoutError


airflow("db migrate --use-migration-files")
airflow("dags reserialize")
services = [subprocess.Popen(["airflow", *words]) for words in (["api-server"], ["scheduler", "--skip-serve-logs"])]
try:
    api.headers["Authorization"] = "Bearer " + wait(lambda: call("/auth/token"))["access_token"]
    call("/api/v2/variables", {"key": "bear", "value": "🐼"})
    call("/api/v2/dags/produce/dagRuns", {"dag_run_id": "first", "logical_date": "2024-05-01T00:00:00Z"})
    wait(lambda: call("/api/v2/dags/consume/dagRuns?state=success")["dag_runs"])
    print(sorted((t["task_id"], t["map_index"], t["state"]) for t in call("/api/v2/dags/~/dagRuns/~/taskInstances")["task_instances"]), file=out)
    print(call("/api/v2/dags/produce/dagRuns/first/taskInstances/add/xcomEntries/return_value")["value"], file=out)
    for path in "dags?order_by=last_run_state", "dags?tags=sums", "dagStats?dag_ids=produce", "assets", "assets/events", "pools", "variables":
        print(path, call("/api/v2/" + path)["total_entries"], file=out)
    for path in ("dags", "grid/runs/produce", "grid/structure/produce", "next_run_assets/consume", "calendar/produce", "dashboard/dag_stats",
                 "dashboard/historical_metrics_data?start_date=2024-01-01T00:00:00Z"):
        print(path, len(call("/ui/" + path)), file=out)
finally:
    for service in services:
        service.terminate()
    for service in services:
        service.wait()
airflow("db clean --yes --skip-archive --clean-before-timestamp 2037-01-01")
