from django.db import models


class Note(models.Model):
    text = models.TextField()
    saved_by = models.TextField(help_text="the version of the worker")
