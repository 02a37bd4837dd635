"""Lays out a project for each row of init, with the tool's own generator where it has one.

A unit test of internal/ctl/scaffold compares the rows that @project names with those that init calls tested.
"""

import http.client
import os
import re
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from nodes import Node

LIMIT_SECONDS = 900

WARNING = re.compile(r"^.*\bwarning: .*", re.M)


class Site:
    """A project's folder, and its address behind the ingress."""

    def __init__(self, name: str, node: Node) -> None:
        self.name = name
        self.node = node  # the node that takes the commands and the requests
        self.version = 0
        self.domain = f"{name}.example.test"
        self.folder = Path.cwd() / "projects" / name
        self.folder.mkdir(parents=True)
        self.secrets: list[str] = []

    def run(self, script: str, stdin: str = "", status: int = 0) -> str:
        """Returns the standard output, followed by the standard error."""
        done = subprocess.run(
            ["sh", "-ec", script], cwd=self.folder, input=stdin, capture_output=True, text=True, timeout=LIMIT_SECONDS
        )
        output = done.stdout + done.stderr
        assert done.returncode == status, f"{script} ended with {done.returncode}: {output[-2500:]}"
        return output

    def control(self, line: str, stdin: str = "", status: int = 0) -> str:
        return self.run(f"supervisorctl -s {self.node.url} {line}", stdin, status)

    def control_without_warning(self, line: str) -> None:
        warnings = WARNING.findall(self.control(line))
        assert not warnings, f"{line} warns in version {self.version}: {warnings}"

    def deploy(self) -> None:
        self.version += 1
        self.write("VERSION", str(self.version))
        self.control_without_warning("deploy --soak 1")

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text + "\n")

    def expect(self, path: str, text: str, body: str | None = None, status: int = 200) -> str:
        """Gets a page, or submits a form to it, as a browser does. It returns the page, which must contain text."""
        headers = {"Host": self.domain, "Accept": "text/html"}
        if body is not None:
            headers |= {"Origin": f"http://{self.domain}", "Content-Type": "application/x-www-form-urlencoded"}
        with closing(http.client.HTTPConnection("127.0.0.1", self.node.http_port, timeout=120)) as connection:
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            page = response.read().decode(errors="replace")
        assert response.status == status and text in page, f"{path} gave {response.status}: {page[:500]}"
        return page

    def expect_asset(self, path: str) -> None:
        """Loads the first script or style sheet of a page."""
        asset = re.search(r"""["']\.?(/[\w/.~-]+\.(?:js|css))["']""", self.expect(path, ""))
        assert asset, f"{path} names no asset"
        self.expect(asset[1], "")


Step = Callable[[Site], None]


class Project(NamedTuple):
    rows: list[str]
    lay_out: Step
    visit: Step  # runs after each deploy, and after the drain
    finish: Step | None  # runs once, after the last visit
    is_sticky: bool
    has_exclusive_program: bool


PROJECTS: dict[str, Project] = {}


def visit_front_page(site: Site) -> None:
    site.expect("/", "hello")


def project(
    rows: str,
    visit: Step = visit_front_page,
    finish: Step | None = None,
    is_sticky: bool = False,
    has_exclusive_program: bool = False,
) -> Callable[[Step], Step]:
    def register(lay_out: Step) -> Step:
        name = lay_out.__name__.replace("_", "-")
        PROJECTS[name] = Project(rows.split(", "), lay_out, visit, finish, is_sticky, has_exclusive_program)
        return lay_out

    return register


# Node's package managers

SERVER = 'require("http").createServer((_, r) => r.end(require("greeting"))).listen(process.env.PORT, "127.0.0.1")'


def write_node_server(site: Site) -> None:
    """Writes a server, and the archive of the package that it needs."""
    site.write("package/package.json", '{"name": "greeting", "version": "1.0.0"}')
    site.write("package/index.js", 'module.exports = "hello"')
    site.write("server.js", SERVER)
    site.run("tar czf greeting.tgz package; rm -r package")


@project("Node, npm")
def npm(site: Site) -> None:
    write_node_server(site)
    site.run("""npm init -y; npm install ./greeting.tgz
        npm pkg set scripts.start='nodemon server.js' scripts.start:prod='node server.js'""")


@project("Heroku's build scripts")
def heroku_scripts(site: Site) -> None:
    write_node_server(site)
    site.write("client/package.json", '{"devDependencies": {"greeting": "file:../greeting.tgz"}}')
    site.run("""npm init -y; npm pkg set scripts.build=false scripts.heroku-prebuild='npm install --prefix client'
        npm pkg set scripts.heroku-postbuild='cp -r client/node_modules .'""")


@project("pnpm")
def pnpm(site: Site) -> None:
    write_node_server(site)
    site.run(
        "pnpm init; pnpm add ./greeting.tgz; npm pkg set scripts.build='node -c server.js' scripts.start='node server'"
    )


@project("Yarn 1")
def yarn_1(site: Site) -> None:
    write_node_server(site)
    site.run("yarn init -y; yarn add file:./greeting.tgz; npm pkg set scripts.start='node server.js'")


@project("Yarn")
def yarn_4(site: Site) -> None:
    write_node_server(site)
    site.write(".yarnrc.yml", "yarnPath: .yarn/releases/yarn.cjs")
    site.run("""install -D "$STACK_TOOLS/yarn4/node_modules/@yarnpkg/cli-dist/bin/yarn.js" .yarn/releases/yarn.cjs
        node .yarn/releases/yarn.cjs init; yarn add greeting@./greeting.tgz""")


@project("Bun")
def bun(site: Site) -> None:
    write_node_server(site)
    site.run("rm server.js; bun init -y; bun add ./greeting.tgz; echo '!greeting.tgz' >>.gitignore")
    site.write(
        "index.ts", 'import text from "greeting"; Bun.serve({hostname: "127.0.0.1", fetch: () => new Response(text)})'
    )


# A browser

# The page uses HTTPS, so that Chromium creates its certificate databases in HOME. A second browser stays open, as in
# a pool, so that its temporary profile exists during each command. Neither browser can reach another host.
BROWSER_SERVER = """const pem = require("fs").readFileSync("page.pem")
const page = require("https").createServer({key: pem, cert: pem},
    (_, r) => r.end("<html><script>document.write(6 * 7, ' pages')</script>")).listen(0, "127.0.0.1")
const flags = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--ignore-certificate-errors"]
require("child_process").spawn("chromium", [...flags, "--remote-debugging-pipe"], {stdio: [0, 1, 2, "pipe", "pipe"]})
require("http").createServer((request, response) => {
    if (request.url != "/render") return response.end("hello")
    require("child_process").execFile("chromium", [...flags, "--dump-dom", `https://127.0.0.1:${page.address().port}/`],
        (error, text) => response.end(String(error ?? text)))
}).listen(process.env.PORT, "127.0.0.1")"""


def visit_rendered_page(site: Site) -> None:
    site.expect("/render", "42 pages")


@project("Node", visit_rendered_page)
def chromium(site: Site) -> None:
    site.write("server.js", BROWSER_SERVER)
    site.run("""npm init -y; npm install
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=page -keyout page.pem -out page.pem""")


# Static sites


@project("HTML")
def html(site: Site) -> None:
    site.write("index.html", "hello")


@project("Hugo")
def hugo(site: Site) -> None:
    site.run("hugo new site .")
    site.write("layouts/index.html", "hello")


@project("Jekyll")
def jekyll(site: Site) -> None:
    site.run("jekyll new --blank .; echo hello >>index.md")
    site.write("Gemfile", 'gem "jekyll"')


@project("Eleventy, npm without a lock")
def eleventy(site: Site) -> None:
    site.run("npm init -y; npm pkg set devDependencies.@11ty/eleventy=3 scripts.start='npx @11ty/eleventy --serve'")
    site.write("index.md", "hello")


def visit_single_page(site: Site) -> None:
    site.expect_asset("/cart/7")


@project("Vite", visit_single_page)
def vite(site: Site) -> None:
    site.run("npm create vite@8 . -- --template vanilla --no-interactive")


# Node's frameworks


def create_next_app(site: Site, settings: str) -> None:
    site.run("npx create-next-app@16 . --yes --js --app --empty --no-tailwind --no-linter --skip-install --disable-git")
    site.write("next.config.mjs", f"export default {{{settings}}}")
    site.write("app/about/page.js", "export default function About() { return <p>hello</p> }")


def visit_next(site: Site) -> None:
    site.expect_asset("/")
    site.expect("/rewritten", "hello")


@project("Next.js", visit_next)
def nextjs(site: Site) -> None:
    create_next_app(site, 'output: "standalone"')
    site.write(
        "proxy.js",
        """import { NextResponse } from "next/server"
        export const config = { matcher: "/rewritten" }
        export function proxy(request) { return NextResponse.rewrite(new URL("/about", request.url)) }""",
    )


def visit_exported_pages(site: Site) -> None:
    site.expect_asset("/")
    site.expect("/about", "hello")


@project("Next.js' export", visit_exported_pages)
def nextjs_export(site: Site) -> None:
    create_next_app(site, 'output: "export"')


def create_sveltekit_app(site: Site, adapter: str) -> None:
    site.run(f"npx sv create . --template minimal --no-types --add sveltekit-adapter=adapter:{adapter} --no-install")
    site.write("src/routes/about/+page.svelte", "<script>let { form } = $props()</script>hello {form?.size}")


def visit_sveltekit(site: Site) -> None:
    site.expect_asset("/")
    site.expect("/about", "hello 2000000 127.0.0.1", body="text=" + "x" * 2_000_000)


@project("SvelteKit", visit_sveltekit)
def sveltekit(site: Site) -> None:
    create_sveltekit_app(site, "node")
    site.write(
        "src/routes/about/+page.server.js",
        """export const actions = { default: async ({ request, getClientAddress }) =>
            ({ size: (await request.formData()).get("text").length + " " + getClientAddress() }) }""",
    )


@project("SvelteKit's adapter-static", visit_exported_pages)
def sveltekit_static(site: Site) -> None:
    create_sveltekit_app(site, "static")
    site.write("src/routes/+layout.js", "export const prerender = true")


# Python. The index of wheels.py has Flask, FastAPI and gunicorn. The other libraries are those of the host.

FLASK_APP = 'from flask import Flask\napp = Flask(__name__)\napp.get("/")(lambda: "hello")'
PYPROJECT = '[project]\nname = "shop"\nversion = "1"\ndependencies = ["flask"]'

FLASK_FACTORY = """import os
from flask import Flask, request
from flask_migrate import Migrate
from flask_sqlalchemy import SQLAlchemy
db = SQLAlchemy()
class Note(db.Model):
    text = db.Column(db.Text, primary_key=True)
def create_app(test_config=None):
    app = Flask(__name__, instance_relative_config=True)
    os.makedirs(app.instance_path, exist_ok=True)
    app.config["SQLALCHEMY_DATABASE_URI"] = "sqlite:///" + os.path.join(app.instance_path, "notes.sqlite")
    db.init_app(app)
    Migrate(app, db)
    @app.route("/", methods=["GET", "POST"])
    def notes():
        db.session.add_all(Note(text=text) for text in request.form.values())
        db.session.commit()
        return " ".join(note.text for note in Note.query)
    return app"""


def visit_notes(site: Site) -> None:
    if site.version == 1:
        site.expect("/", "kept", body="text=kept")
    site.expect("/", "kept")


@project("Flask, Flask-Migrate, requirements.txt", visit_notes, is_sticky=True)
def flask(site: Site) -> None:
    site.write("notes/__init__.py", FLASK_FACTORY)
    site.write("requirements.txt", "flask")
    site.run("python3 -m flask --app notes db init; python3 -m flask --app notes db migrate")


@project("FastAPI, Alembic")
def fastapi(site: Site) -> None:
    site.write("app/main.py", 'from fastapi import FastAPI\napp = FastAPI()\napp.get("/")(lambda: "hello")')
    site.write("requirements.txt", "fastapi==1.0")
    site.run("python3 -m alembic init alembic; sed -i 's|^sqlalchemy.url.*|sqlalchemy.url = sqlite://|' alembic.ini")


@project("uv")
def uv(site: Site) -> None:
    site.run("uv init --no-package --vcs none; uv add flask")
    site.write("main.py", FLASK_APP)


@project("Poetry")
def poetry(site: Site) -> None:
    site.run("poetry new --src --name shop .")
    source = f'[[tool.poetry.source]]\nname = "local"\nurl = "{os.environ["PIP_INDEX_URL"]}"'
    site.write("pyproject.toml", f"{(site.folder / 'pyproject.toml').read_text()}\n{source}\ndefault = true")
    site.run("poetry add --lock flask")
    site.write("src/shop/__init__.py", FLASK_APP)


def outdate_lock(site: Site) -> None:
    site.run("""sed -i 's/^flask = .*/flask = ">=0.5"/' Pipfile""")
    site.control("deploy --soak 1", status=1)


@project("Pipenv", finish=outdate_lock)
def pipenv(site: Site) -> None:
    site.run("pipenv install flask")
    site.write("app.py", FLASK_APP)


@project("Pipenv without a lock")
def pipenv_unlocked(site: Site) -> None:
    site.write("Pipfile", '[packages]\nflask = "*"')
    site.write("app.py", FLASK_APP)


@project("a Python package")
def python_package(site: Site) -> None:
    backend = '[build-system]\nrequires = ["setuptools"]\nbuild-backend = "setuptools.build_meta"'
    site.write("pyproject.toml", f"{PYPROJECT}\n{backend}")
    site.write("shop/__init__.py", FLASK_APP)


@project("pyproject.toml")
def pyproject(site: Site) -> None:
    site.write("pyproject.toml", PYPROJECT)
    site.write("app.py", FLASK_APP)
    site.write("Procfile", "web: flask run")


def visit_django(site: Site) -> None:
    site.expect("/admin/login/", "csrfmiddlewaretoken")


@project("Django", visit_django, is_sticky=True)
def django(site: Site) -> None:
    site.run("""python3 -m django startproject shop .
        echo 'ALLOWED_HOSTS = ["*"]\nSTATIC_ROOT = BASE_DIR / "staticfiles"' >>shop/settings.py""")


CHANNELS_ROUTER = """from channels.generic.websocket import WebsocketConsumer
from channels.routing import ProtocolTypeRouter
application = ProtocolTypeRouter({"http": application, "websocket": WebsocketConsumer.as_asgi()})"""

CELERY_APP = """from celery import Celery
app = Celery(broker="memory://")
app.conf.task_always_eager = True
app.conf.beat_schedule = dict(tick=dict(task="tick", schedule=1))
@app.task(name="tick")
def tick():
    open("{}", "w").close()"""


def visit_channels(site: Site) -> None:
    visit_django(site)
    headers = {"Host": site.domain, "Connection": "Upgrade", "Upgrade": "websocket"}
    headers |= {"Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}
    with closing(http.client.HTTPConnection("127.0.0.1", site.node.http_port, timeout=120)) as connection:
        connection.request("GET", "/chat", headers=headers)
        assert connection.getresponse().status == 101, "the WebSocket was refused"
    deadline = time.monotonic() + 120
    while not (site.folder / "tick").exists():
        assert time.monotonic() < deadline, "the periodic task has not run"
        time.sleep(0.1)


@project("Channels, Celery beat", visit_channels, is_sticky=True, has_exclusive_program=True)
def django_channels(site: Site) -> None:
    django(site)
    site.run("cat >>shop/asgi.py", stdin=CHANNELS_ROUTER)
    site.write("shop/celery.py", CELERY_APP.format(site.folder / "tick"))


# Ruby. The gems are those of the host.


@project("Ruby, rackup")
def rack(site: Site) -> None:
    site.write("Gemfile", 'gem "rack"\ngem "webrick"')
    site.write("config.ru", 'run ->(_) { [200, {}, ["hello"]] }')


def visit_rails(site: Site) -> None:
    site.expect_asset("/")


def restart_and_scale(site: Site) -> None:
    site.control("restart --rolling rails-app")
    site.control("scale rails-app:web=2")


@project("Rails, Rails' asset pipeline", visit_rails, finish=restart_and_scale, is_sticky=True)
def rails_app(site: Site) -> None:
    site.run("rails new . --minimal --skip-bundle --skip-git --skip-javascript --skip-listen --skip-test")
    site.write("Gemfile", "\n".join(f'gem "{name}"' for name in ("rails", "sqlite3", "puma", "sass-rails")))
    site.write("app/controllers/pages_controller.rb", "class PagesController < ApplicationController; end")
    site.write("app/views/pages/index.html.erb", "hello")
    site.write("config/routes.rb", 'Rails.application.routes.draw { root "pages#index" }')
    site.write("Procfile", "web: bin/rails server -p $PORT -e $RAILS_ENV")
    site.secrets.append("SECRET_KEY_BASE")
