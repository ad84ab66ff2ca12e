"""Publishes, searches, moves and deletes pages, and prints the results."""
from django.contrib.auth.models import User
from django.core.management import call_command
from django.test import Client
from home.models import HomePage
from wagtail.models import Page

home = HomePage.objects.get()
for n, title in enumerate(["Growing bamboo", "Bamboo shoots and leaves", "Mountain weather"]):
    home.add_child(instance=HomePage(title=title, slug=f"page{n}")).save_revision().publish()
Page.objects.get(slug="page1").move(Page.objects.get(slug="page0"), "last-child")
print(sorted(page.url_path for page in Page.objects.live().search("bamboo")))
print(sorted(page.title for page in Page.objects.live().autocomplete("moun")))

browser = Client()
browser.force_login(User.objects.create_superuser("admin"))
for path in "/page0/page1/", "/admin/", f"/admin/pages/{home.id}/", "/admin/pages/search/?q=bamboo", "/admin/reports/site-history/":
    assert browser.get(path).status_code == 200, path
Page.objects.get(slug="page0").delete()
print(Page.objects.count(), Page.objects.search("bamboo").count())

for report in "locked", "workflow", "workflow_tasks", "aging-pages", "page-types-usage":
    assert browser.get(f"/admin/reports/{report}/").status_code == 200, report
for command in "update_index", "rebuild_references_index", "publish_scheduled", "purge_revisions", "fixtree":
    call_command(command, verbosity=0)
print([page.title for page in Page.objects.search("mountain weather", operator="and")])
