"""Migrates the database, and adds a show and the customer of book.http."""

import os

import django
from django.apps import apps
from django.core.management import call_command

os.environ["DJANGO_SETTINGS_MODULE"] = "box_office.settings"
django.setup()
call_command("migrate", verbosity=0)
customer = apps.get_model("auth.User").objects.create(username="ada")
apps.get_model("authtoken.Token").objects.create(user=customer, key="test")
apps.get_model("box_office.Show").objects.create(id=7, title="Hamlet", free_seats=100)
