import time

from django.conf import settings
from django.http import HttpRequest, HttpResponse
from django.views.decorators.http import require_POST

from .models import Note
from .tasks import save_note


def version(request: HttpRequest) -> HttpResponse:
    return HttpResponse(f"{settings.VERSION}\n", content_type="text/plain")


@require_POST
def echo(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.body, content_type="text/plain")


def slow(request: HttpRequest) -> HttpResponse:
    time.sleep(4)
    return version(request)


def notes(request: HttpRequest) -> HttpResponse:
    if request.method == "POST":
        save_note.delay(request.body.decode(errors="replace"))
        return HttpResponse(status=202)
    lines = (f"{note.saved_by} {note.text}\n" for note in Note.objects.order_by("id"))
    return HttpResponse(lines, content_type="text/plain")
