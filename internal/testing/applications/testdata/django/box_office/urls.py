from django.contrib import admin
from django.urls import include, path
from rest_framework.routers import DefaultRouter

from .views import BookingViewSet

router = DefaultRouter()
router.register("bookings", BookingViewSet, basename="booking")

urlpatterns = [path("admin/", admin.site.urls), path("api/", include(router.urls))]
