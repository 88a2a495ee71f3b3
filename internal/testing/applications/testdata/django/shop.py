"""The settings, routes and view of a Django project that locks with cache.add.

With RELEASE=checked it uses redis-py's lock, which deletes only its own key.
"""

import os

import redis
from django.core.cache import cache
from django.http import HttpRequest, HttpResponse
from django.urls import path

SECRET_KEY = "test"
ALLOWED_HOSTS = ["localhost"]
ROOT_URLCONF = __name__
CACHES = {
    "default": {
        "BACKEND": "django.core.cache.backends.redis.RedisCache",
        "LOCATION": os.environ["REDIS_URL"],
    }
}


def restock(request: HttpRequest, item: int) -> HttpResponse:
    checked = os.environ.get("RELEASE") == "checked"
    lock = redis.Redis().lock(f"lock:item:{item}", timeout=10, blocking=False)
    if not (lock.acquire() if checked else cache.add(f"lock:item:{item}", "taken", 10)):
        return HttpResponse(status=409)
    try:
        cache.set(f"stock:{item}", cache.get(f"stock:{item}", 0) + int(request.POST["count"]), None)
    finally:
        if checked:
            lock.release()
        else:
            cache.delete(f"lock:item:{item}")
    return HttpResponse(status=204)


urlpatterns = [path("items/<int:item>/restock", restock)]
