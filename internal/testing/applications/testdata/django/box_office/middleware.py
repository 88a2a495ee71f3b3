"""As in a large project, each request reads cached settings, and the first loads plug-ins."""

from collections.abc import Callable
from importlib import import_module

from django.conf import settings
from django.http import HttpRequest, HttpResponse

from .locks import store

Handler = Callable[[HttpRequest], HttpResponse]


def load_plugins(handle: Handler) -> Handler:
    def middleware(request: HttpRequest) -> HttpResponse:
        if store.get("plugins") is None:
            store.set("plugins", " ".join(settings.PLUGINS))
        for name in settings.PLUGINS:
            import_module(name)
        return handle(request)

    return middleware
