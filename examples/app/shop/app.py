"""The shop's web application, for any WSGI server."""

import os

GREETING = "Hello"
PAGES = {
    "/": f"{GREETING} from version {os.environ['SUPERVISOR_RELEASE']}\n",
    "/health": "ok\n",
}


def app(environ, start_response):
    page = PAGES.get(environ["PATH_INFO"])
    body = (page or "not found\n").encode()
    headers = [
        ("Content-Type", "text/plain; charset=utf-8"),
        ("Content-Length", str(len(body))),
        ("X-Replica", os.environ["SUPERVISOR_PROCESS_NAME"]),
    ]
    start_response("200 OK" if page else "404 Not Found", headers)
    return [body]
