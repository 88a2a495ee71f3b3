from django.db import transaction
from django.db.models import QuerySet
from rest_framework import mixins, serializers, viewsets

from .locks import locked
from .models import Booking, Show


class BookingSerializer(serializers.ModelSerializer):
    class Meta:
        model = Booking
        fields = ("id", "show", "seats", "created_at")


class BookingViewSet(mixins.CreateModelMixin, viewsets.ReadOnlyModelViewSet):
    serializer_class = BookingSerializer

    def get_queryset(self) -> QuerySet[Booking]:
        return Booking.objects.filter(customer=self.request.user)

    def perform_create(self, serializer: BookingSerializer) -> None:
        show_id, seats = serializer.validated_data["show"].pk, serializer.validated_data["seats"]
        with locked(f"lock:show:{show_id}"), transaction.atomic():
            # Validation has read the show before the lock, so that copy may be stale.
            show = Show.objects.get(pk=show_id)
            if show.free_seats < seats:
                raise serializers.ValidationError("The show is sold out.")
            show.free_seats -= seats
            show.save(update_fields=["free_seats"])
            serializer.save(customer=self.request.user)
