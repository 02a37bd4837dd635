from celery import shared_task
from django.conf import settings

from .models import Note


@shared_task
def save_note(text: str) -> None:
    Note.objects.create(text=text, saved_by=settings.VERSION)
