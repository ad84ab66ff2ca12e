"""Runs SQLAlchemy's dialect suite and its tests for MySQL. suites_test.go describes the environment."""
import os
from pathlib import Path

import pytest

passed = Path(os.environ["PASSED"])
earlier = set(passed.read_text().splitlines())


class Recorder:
    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items):
        items[:] = [item for item in items if item.nodeid not in earlier]

    def pytest_runtest_logreport(self, report):
        if report.when == "call" and report.passed:
            with passed.open("a") as file:
                print(report.nodeid, file=file)


address = "mysql+mysqldb://root@localhost/test?charset=utf8mb4&unix_socket=" + os.environ["SOCKET"]
pytest.main(["-qq", "--tb=line", "--maxfail=0", "--dburi", address, "test/dialect/test_suite.py", "test/dialect/mysql"], [Recorder()])
