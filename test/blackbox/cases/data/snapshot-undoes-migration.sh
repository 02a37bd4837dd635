#!/bin/bash
# A Django migration drops a column of a SQLite database, and then fails. After two retries, the command that the first deploy
# has printed brings back every row. A rollback names the snapshot from before the migration that it does not undo.
# needs: root gunicorn django-admin
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=1
gates
form
mkdir -p site/notes/migrations
touch site/notes/{,migrations/}__init__.py
cat >site/supvisors.conf <<X
[app:shop]
environment=DJANGO_SETTINGS_MODULE="settings"
prepare_once=python3 -m django migrate
shared=data/
sticky=true
[program:web]
command=gunicorn "django.core.wsgi:get_wsgi_application()"
domain=http://$shop
X
cat >site/settings.py <<'X'
SECRET_KEY, ALLOWED_HOSTS, INSTALLED_APPS, ROOT_URLCONF = "x", ["*"], ["notes"], "urls"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "data/db.sqlite3"}}
X
cat >site/urls.py <<'X'
from django import db, http, urls
def notes(request):
    with db.connection.cursor() as c:
        if request.body: c.execute("insert into notes_note (text) values (%s)", [request.body.decode()])
        return http.HttpResponse(",".join(text for text, in c.execute("select text from notes_note")))
urlpatterns = [urls.path("", notes)]
X
# migration NAME DEPENDENCIES OPERATIONS
migration() {
	printf '%s\n' 'from django.db import migrations as m, models' 'class Migration(m.Migration):' \
		"    atomic, dependencies, operations = False, [$2], [$3]" >"site/notes/migrations/$1.py"
}
migration first '' 'm.CreateModel("Note", [("id", models.AutoField(primary_key=True)), ("text", models.TextField())])'
launch site
for text in a b c; do expect "a new note" ' 200' ask 1 / -d $text; done

migration second '("notes", "first")' 'm.RemoveField("Note", "text"), m.RunSQL("no statement")'
ends_with 1 's old.*database server.*only if.*loses all writes.*data restore shop --from' ship 1 site
snapshot=$(advised_state)
expect "the site without its column" ' 500' ask 1 /
for _ in 1 2; do ends_with 1 "--from $snapshot" ship 1 site; done
must 0 sv 1 data restore shop --from "$snapshot" --yes
expect "after the restore" '^a,b,c 200' ask 1 /

migration second '("notes", "first")' 'm.RunSQL("no statement")'
must 1 ship 1 site
! advised_state || wrong "the deploy advises a restore, although no file has changed"
migration second '("notes", "first")' 'm.RunSQL("delete from notes_note")'
must 0 ship 1 site
ends_with 0 'does not undo prepare_once.*before prepare_once of version 6' sv 1 rollback shop
must 0 sv 1 data restore shop --from "$(advised_state)" --yes
expect "after the rollback and its restore" '^a,b,c 200' ask 1 /
right "the printed commands have brought back every row"
