from django.conf import settings
from django.db import models


class Show(models.Model):
    title = models.CharField(max_length=200)
    free_seats = models.PositiveIntegerField()


class Booking(models.Model):
    show = models.ForeignKey(Show, on_delete=models.PROTECT)
    customer = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.PROTECT)
    seats = models.PositiveSmallIntegerField()
    created_at = models.DateTimeField(auto_now_add=True)
