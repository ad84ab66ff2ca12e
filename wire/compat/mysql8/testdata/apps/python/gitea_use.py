"""Installs Gitea, works with a repository and its issues through the API and the pages, and runs its doctor."""
import base64
import json
import os
import socket
import subprocess
import time
from urllib import request

with open("app.ini", "w") as ini:
    ini.write(f"""I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[database]\nDB_TYPE = mysql\nHOST = 127.0.0.1:{os.environ["PORT"]}\nNAME = app\nUSER = app\nPASSWD = secret
[server]\nHTTP_ADDR = 127.0.0.1\nDISABLE_SSH = true
[security]\nINSTALL_LOCK = true\nPASSWORD_HASH_ALGO = pbkdf2_v1
[service]\nENABLE_REVERSE_PROXY_AUTHENTICATION = true
[oauth2]\nENABLED = false
[indexer]\nISSUE_INDEXER_TYPE = db
[cron.update_checker]\nENABLED = false
""")
command = ["gitea", "--work-path", os.getcwd(), "--config", os.path.abspath("app.ini")]
headers = {"Authorization": "Basic " + base64.b64encode(b"ann:password").decode(), "X-WEBAUTH-USER": "ann", "Content-Type": "application/json"}


def gitea(words):
    subprocess.run(command + words.split(), check=True, stdout=2)


def page(path, body=None, method=None):
    return request.build_opener(request.ProxyHandler({})).open(request.Request("http://127.0.0.1:3000/" + path, body, headers, method=method)).read()


def api(method, path, **body):
    return json.loads(page("api/v1/" + path, json.dumps(body).encode(), method) or "null")


gitea("migrate")
gitea("admin user create --admin --username ann --password password --email ann@app.test")
server = subprocess.Popen(command + ["web"], stdout=2)
try:
    while server.poll() is None and socket.socket().connect_ex(("127.0.0.1", 3000)):
        time.sleep(.2)
    api("POST", "orgs", username="zoo")
    for name in "bears", "owls":
        api("POST", "orgs/zoo/repos", name=name, auto_init=True, issue_labels="Default")
    repo = "repos/zoo/bears/"
    api("POST", repo + "milestones", title="spring")
    for n in range(1, 5):
        api("POST", repo + "issues", title=f"Feed 🐼 {n}", body="Bamboo" * (n % 2), labels=[n], milestone=1, assignees=["ann"])
        api("POST", repo + f"issues/{n}/comments", body="see #1")
        api("POST", repo + f"issues/{n}/times", time=60 * n)
    api("PATCH", repo + "issues/2", state="closed")
    api("PUT", repo + "topics", topics=["animals"])
    api("PUT", "user/starred/zoo/bears")
    api("DELETE", "repos/zoo/owls")
    for path in repo + "issues?q=bamboo", repo + "issues?state=closed&milestones=spring", "repos/issues/search?assigned=true&labels=bug":
        print(sorted((issue["title"], issue["comments"]) for issue in api("GET", path)))
    print([(r["name"], r["open_issues_count"], r["stars_count"]) for r in api("GET", "repos/search?q=animals&topic=true")["data"]])
    for path in ("", "issues", "pulls", "milestones", "explore/repos", "zoo", "ann?tab=activity", "zoo/bears/issues?sort=nearduedate", "zoo/bears/issues/1",
                 "zoo/bears/activity", "org/zoo/worktime", "-/admin/self_check", "-/admin/users"):
        print(path, b"Feed " in page(path))
    gitea("manager flush-queues")
finally:
    server.terminate()
    server.wait()
gitea("doctor check --run check-db-consistency")
gitea("doctor recreate-table issue")
gitea("migrate")
