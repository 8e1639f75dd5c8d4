"""Django at a node: migrations of two editions of an application's models, and queries.

    django_library.py PORT DIRECTORY first|second

The migrations are written to DIRECTORY. One line for each thing shown: "ok - what" or "not ok - what: why".
"""
import contextlib
import decimal
import io
import sys
import traceback

import pymysql

PORT, DIRECTORY, EDITION = sys.argv[1:]
pymysql.install_as_MySQLdb()
sys.path.append(DIRECTORY)

import django  # noqa: E402
from django.conf import settings  # noqa: E402
from django.core.management import call_command  # noqa: E402

settings.configure(
    EDITION=EDITION,
    DATABASES={'default': {'ENGINE': 'django.db.backends.mysql', 'HOST': '127.0.0.1', 'PORT': PORT,
                           'NAME': 'django', 'USER': 'root'}},
    INSTALLED_APPS=['django.contrib.contenttypes', 'django.contrib.auth', 'library'],
    MIGRATION_MODULES={'library': 'library_migrations'},
    DEFAULT_AUTO_FIELD='django.db.models.BigAutoField',
)
django.setup()

from django.db import IntegrityError, connection, transaction  # noqa: E402
from django.db.models import Count, F, Sum  # noqa: E402
from django.db.models.functions import ExtractYear, TruncMonth  # noqa: E402
from library.models import Volume, Writer  # noqa: E402


def manage(*command, **options):
    said = io.StringIO()
    with contextlib.redirect_stdout(said):
        call_command(*command, **options)
    return said.getvalue()


def migrates():
    manage('makemigrations', 'library', interactive=False)
    manage('migrate', interactive=False)
    assert 'No changes' in manage('makemigrations', dry_run=True)


def keeps_rows():
    ann, bo = (Writer.objects.create(name=name) for name in ('Ann', 'Bo'))
    Volume.objects.bulk_create(
        Volume(title=f'Sheep {i}', writer=(ann, bo)[i % 2], price=decimal.Decimal('10.10') * i, lent=i,
               notes={'page': i, 'by': ['\u00e9"']}) for i in range(5))
    got = Volume.objects.get(title='Sheep 3')
    assert (got.price, got.notes, got.bought.microsecond) == (
        decimal.Decimal('30.30'), {'page': 3, 'by': ['\u00e9"']}, 123456), vars(got)


def queries():
    found = Volume.objects.filter
    assert found(title__regex='^Sheep [12]$').count() == 2
    assert found(title__iregex='^sheep [12]$').count() == 2
    assert found(notes__page__gt=2).count() == 2
    sums = Writer.objects.annotate(n=Count('volumes'), all=Sum('volumes__price')).order_by('name')
    assert list(sums.values_list('name', 'n', 'all')) == [
        ('Ann', 3, decimal.Decimal('60.60')), ('Bo', 2, decimal.Decimal('40.40'))], sums
    months = Volume.objects.annotate(m=TruncMonth('bought'), y=ExtractYear('bought'))
    month, year = months.values_list('m', 'y')[0]
    assert (month.month, month.day, year) == (2, 1, 2024), month
    assert found(writer__name='Bo').update(lent=F('lent') + 1) == 2


def undoes():
    with transaction.atomic():
        Writer.objects.create(name='Cy')
        try:
            with transaction.atomic():
                Writer.objects.create(name='Di')
                Writer.objects.create(name='Ann')
            raise AssertionError('two have one name')
        except IntegrityError:
            pass
    assert sorted(Writer.objects.values_list('name', flat=True)) == ['Ann', 'Bo', 'Cy']


def has_all_rows():
    lent = Volume.objects.order_by('title').values_list('lent', 'place', 'reader')
    assert list(lent) == [(n, 'shelf', None) for n in (0, 2, 2, 4, 4)], lent
    Volume.objects.update(lent=-2**40)
    assert 'place = models.CharField(max_length=10)' in manage('inspectdb', 'library_volume')


def main():
    parts = {'first': (migrates, keeps_rows, queries, undoes), 'second': (migrates, has_all_rows)}
    for part in parts[EDITION]:
        what = f'{part.__name__.replace("_", " ")}, {EDITION} edition'
        try:
            part()
            print('ok -', what)
        except Exception:
            print(f'not ok - {what}:', ' | '.join(traceback.format_exc().splitlines()[-12:]))
    connection.close()
    print('end')


main()
