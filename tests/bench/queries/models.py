"""The tables of a shop with a blog, as an ORM would declare them, and their rows at any size.

The data consists of blocks, whose rows refer only to their own block and to the tables of fixed size. More
blocks therefore add no rows to the result of a query for particular values of the first ones.
"""
import collections
import dataclasses
import datetime
import random
from decimal import Decimal

FIRST_DAY = datetime.datetime(2022, 1, 1)
DAYS_PER_BLOCK = 60
RARE_ROWS = 12  # of a table, at any size


@dataclasses.dataclass(frozen=True)
class Field:
    """The role says how the values are distributed:

    name    `values` is a pattern for a number, which `sharing` rows have in common
    choice  `values` are all frequent
    rare    all rows have the first of `values`, except a few with the second
    time    increases with the id
    number  is below `values`, and a decimal if that is one
    text    a few words
    key     refers to the table `values`; only one in `sharing` rows has a value
    """
    name: str
    type: str
    role: str
    values: object = None
    index: str = ''
    sharing: int = 1


def name(column, pattern, index='KEY', sharing=1):
    return Field(column, 'VARCHAR(100) NOT NULL', 'name', pattern, index, sharing)


def choice(column, *values, index=''):
    return Field(column, 'VARCHAR(20) NOT NULL' if isinstance(values[0], str) else 'TINYINT(1) NOT NULL',
                 'choice', values, index)


def rare(column, usual, unusual):
    return Field(column, 'VARCHAR(20) NOT NULL' if usual else 'DATETIME', 'rare', (usual, unusual), 'KEY')


def key(column, table, index='KEY', sharing=1):
    return Field(column, 'BIGINT' + ' NOT NULL' * (sharing == 1), 'key', table, index, sharing)


def money(column, limit):
    return Field(column, 'DECIMAL(10,2) NOT NULL', 'number', Decimal(limit))


TITLE = Field('title', 'VARCHAR(200) NOT NULL', 'text')
CREATED = Field('created_at', 'DATETIME NOT NULL', 'time', index='KEY')
DELETED = rare('deleted_at', None, '2022-03-01 00:00:00')
WORDS = [start + end for start in ('al', 'bo', 'cu', 'de', 'fi', 'go') for end in ('ra', 'sk', 'tem', 'vo')]

# `rows` are those of one block, or of the whole table if it is `fixed`.
Model = collections.namedtuple('Model', 'rows fields keys fixed', defaults=((), False))
MODELS = {
    'categories': Model(40, [name('slug', 'category-{}', 'UNIQUE'), key('parent_id', 'categories', sharing=2),
                             choice('visible', 1, 1, 0)], fixed=True),
    'users': Model(300, [name('email', 'user{}@example.org', 'UNIQUE'), name('name', 'Name {}', sharing=2),
                         choice('country', 'US', 'US', 'DE', 'FR', 'JP'), choice('active', 1, 1, 1, 0),
                         rare('role', 'member', 'admin'), CREATED, DELETED]),
    'addresses': Model(400, [key('user_id', 'users'), name('zip', '{}', sharing=3),
                             name('city', 'City {}', '', 8), choice('kind', 'home', 'billing')]),
    'products': Model(200, [key('category_id', 'categories'), name('sku', 'SKU-{}', 'UNIQUE'),
                            TITLE, money('price', 300),
                            Field('stock', 'INT NOT NULL', 'number', 50), rare('state', 'listed', 'recalled'),
                            CREATED]),
    'coupons': Model(30, [name('code', 'SAVE{}', 'UNIQUE'), money('discount', 40)]),
    'orders': Model(1200, [key('user_id', 'users'), key('coupon_id', 'coupons', sharing=8),
                           name('number', 'R{}', 'UNIQUE'), money('total', 900), CREATED, DELETED,
                           choice('status', 'paid', 'paid', 'shipped', 'shipped', 'cart', index='KEY')]),
    'order_items': Model(3000, [key('order_id', 'orders'), key('product_id', 'products'), money('price', 300),
                                Field('quantity', 'INT NOT NULL', 'number', 5)]),
    'payments': Model(1000, [key('order_id', 'orders'), name('reference', 'pay_{}'), money('amount', 900),
                             choice('method', 'card', 'card', 'transfer', 'wallet'),
                             rare('state', 'settled', 'disputed'), CREATED]),
    'posts': Model(500, [key('user_id', 'users'), key('category_id', 'categories'), name('slug', 'post-{}'),
                         TITLE, choice('type', 'post', 'post', 'page'),
                         choice('status', 'publish', 'publish', 'publish', 'draft'), CREATED, DELETED],
                   ['KEY (type, status, created_at, id)']),
    'comments': Model(1500, [key('post_id', 'posts'), key('user_id', 'users', sharing=2),
                             key('parent_id', 'comments', sharing=4), Field('body', 'TEXT NOT NULL', 'text'),
                             rare('state', 'approved', 'pending'), CREATED]),
    'post_meta': Model(2500, [key('post_id', 'posts'), name('meta_value', '{}', '', 5),
                              choice('meta_key', 'views', 'color', 'rating', 'source', 'lock', index='KEY')]),
    'tags': Model(100, [name('name', 'tag-{}', 'UNIQUE')]),
    'taggings': Model(1200, [key('post_id', 'posts', ''), key('tag_id', 'tags')], ['KEY (post_id, tag_id)']),
}

# Views by their definition and the table whose id and other fields they have.
View = collections.namedtuple('View', 'table fields sql')
VIEWS = {
    'active_users': View('users', ('email', 'name', 'country', 'created_at'),
                         'SELECT * FROM users WHERE active = 1 AND deleted_at IS NULL'),
    'order_details': View('orders', ('user_id', 'number', 'status', 'total', 'created_at'),
                          'SELECT o.*, u.email, c.code FROM orders o JOIN users u ON u.id = o.user_id '
                          'LEFT JOIN coupons c ON c.id = o.coupon_id'),
    'sold_items': View('order_items', ('order_id', 'product_id', 'price'),
                       'SELECT i.*, p.sku FROM order_items i JOIN products p ON p.id = i.product_id'),
    'user_totals': View('users', ('email',),
                        'SELECT u.id, u.email, COUNT(o.id) AS orders, SUM(o.total) AS spent FROM users u '
                        'LEFT JOIN orders o ON o.user_id = u.id GROUP BY u.id, u.email'),
    'activity': View('posts', ('user_id', 'created_at'),
                     'SELECT id, user_id, created_at FROM posts '
                     'UNION ALL SELECT -id, user_id, created_at FROM comments'),
}

# A row of the table that has this relation matches those of `table` where their `column` equals its `own`.
Relation = collections.namedtuple('Relation', 'table own column is_many')
RELATIONS = collections.defaultdict(list)
for child, model in MODELS.items():
    for field in model.fields:
        if field.role == 'key':
            RELATIONS[child].append(Relation(field.values, field.name, 'id', False))
            RELATIONS[field.values].append(Relation(child, 'id', field.name, True))


def definition(table):
    fields = MODELS[table].fields
    parts = ['id BIGINT PRIMARY KEY', *(f'{field.name} {field.type}' for field in fields),
             *(f'{field.index} ({field.name})' for field in fields if field.index), *MODELS[table].keys]
    return f'CREATE TABLE {table} ({", ".join(parts)})'


def time_of(blocks):
    """The time at which this many blocks had been written."""
    return str(FIRST_DAY + datetime.timedelta(seconds=int(blocks * DAYS_PER_BLOCK * 86400)))


def value(dice, model, field, number):
    """The field's value in the row with this number, which counts from 0."""
    match field.role:
        case 'name':
            return field.values.format(10000 + number // field.sharing)
        case 'choice':
            return dice.choice(field.values)
        case 'rare':
            return field.values[number % 13 == 5 and number < 13 * RARE_ROWS]
        case 'time':
            return time_of(number / model.rows)
        case 'number' if isinstance(field.values, Decimal):
            return Decimal(dice.randrange(int(field.values) * 100)) / 100
        case 'number':
            return dice.randrange(field.values)
        case 'text':
            return ' '.join(dice.choices(WORDS, k=4))
    if number % field.sharing:
        return None
    parent = MODELS[field.values]
    return (0 if parent.fixed else number // model.rows * parent.rows) + dice.randint(1, parent.rows)


def rows(table, blocks):
    model, dice = MODELS[table], random.Random(table)
    for number in range(model.rows * (1 if model.fixed else blocks)):
        yield number + 1, *(value(dice, model, field, number) for field in model.fields)
