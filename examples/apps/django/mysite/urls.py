from django.urls import path
from notes import views

urlpatterns = [
    path("version", views.version),
    path("echo", views.echo),
    path("slow", views.slow),
    path("notes", views.notes),
]
