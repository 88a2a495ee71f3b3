from django.core.management.base import BaseCommand

from app.job import export


class Command(BaseCommand):  # type: ignore[misc]
    def handle(self, **_options: object) -> None:
        export(lambda: self.stdout.write("exporting"))
