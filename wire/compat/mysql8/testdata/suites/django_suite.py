"""Runs Django's tests, or those that the arguments name, and is also their settings module. suites_test.go describes the environment."""
import os
import subprocess
import sys
import unittest
from pathlib import Path

from django.test.runner import DiscoverRunner
from django.test.utils import iter_test_cases

DATABASES = {
    alias: dict(ENGINE="django.db.backends.mysql", NAME=name, USER="root", HOST=os.environ["SOCKET"])
    for alias, name in (("default", "test"), ("other", "test_schema"))
}
SECRET_KEY = "django_tests_secret_key"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
USE_TZ = False
TEST_RUNNER = "django_suite.Runner"

passed = Path(os.environ["PASSED"])
earlier = set(passed.read_text().splitlines())
earlier.add("serializers.test_deserialization.TestDeserializer.test_crafted_xml_performance")  # it times Python's XML parser


class Result(unittest.TextTestResult):
    def addSuccess(self, test):
        with passed.open("a") as file:
            print(test.id(), file=file)


class Runner(DiscoverRunner):
    def get_resultclass(self):
        return Result

    def load_tests_for_label(self, label, options):
        tests = iter_test_cases(super().load_tests_for_label(label, options))
        return unittest.TestSuite(test for test in tests if test.id() not in earlier)


if __name__ == "__main__":
    os.chdir("tests")
    # admin_scripts starts hundreds of processes, none of which uses the database. gis_tests needs another backend.
    omitted = {"admin_scripts", "gis_tests", "import_error_package", "test_runner_apps"}
    labels = sys.argv[1:] or sorted({file.parent.name for file in Path().glob("*/__init__.py")} - omitted)
    batch = 16  # many tests list all tables, so they are faster with few applications installed
    for i in range(0, len(labels), batch):
        subprocess.run([sys.executable, "runtests.py", "--settings=django_suite", "--noinput", "--parallel=1", *labels[i : i + batch]])
