"""MLflow's migrations, tracking store and model registry, on Oracle's Connector/Python."""
import os

os.environ["MLFLOW_DISABLE_TELEMETRY"] = "true"
from mlflow import MlflowClient
from mlflow.entities import Metric, Param

uri = "mysql+mysqlconnector://" + os.environ["ADDRESS"]
client = MlflowClient(uri, uri)
experiment = client.create_experiment("bamboo 🐼", tags={"team": "a"})
client.create_registered_model("growth")
for n in range(5):
    run = client.create_run(experiment, start_time=n + 1, run_name=f"run{n}", tags={"odd": n % 2}).info.run_id
    client.log_batch(run, [Metric("loss", (n * 3 % 5 + 1) / (step + 3), step, step) for step in range(20)], [Param("depth", str(n))])
    client.log_metric(run, "edge", [float("nan"), float("inf"), -1e-300, 0, 1][n], timestamp=1)
    client.set_terminated(run, end_time=9)
    client.create_model_version("growth", f"models/{n}", run, tags={"n": n})
    model = client.create_logged_model(experiment, f"model{n}", run)
    client.log_metric(run, "score", n * 2 % 5, timestamp=1, model_id=model.model_id)
print([metric.value for metric in client.get_metric_history(run, "loss")])
client.delete_run(run)
for where, order in ("metrics.loss < 0.2", "metrics.loss DESC"), ("tags.odd = '1' AND params.depth LIKE '%'", "params.depth"), ("run_name ILIKE 'RUN%'", "metrics.edge"):
    print([(run.info.run_name, sorted(run.data.metrics.items())) for run in client.search_runs([experiment], where, order_by=[order])])
print([model.name for model in client.search_logged_models([experiment], order_by=[{"field_name": "metrics.score"}])])
client.set_registered_model_alias("growth", "best", "2")
client.rename_registered_model("growth", "height")
print(client.get_model_version_by_alias("height", "best").source, [v.version for v in client.search_model_versions("tags.n != '1'", order_by=["version_number"])])
print([(m.name, [v.version for v in m.latest_versions]) for m in client.search_registered_models()], [e.name for e in client.search_experiments(filter_string="tags.team = 'a'")])
client.delete_experiment(experiment)
client.restore_experiment(experiment)
