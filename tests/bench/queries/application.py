"""The rows of application_schema.sql: a blog with a shop, attributes as rows, events and documents."""
import datetime
import json
import random
import uuid

POST_TYPES = 'product', 'shop_order', 'post', 'attachment'
ORDER_STATES = ['done'] * 16 + ['open', 'open', 'refund', 'failed']


def email(number):
    return f'u{number}@example.org'


class Application:
    """The same scale always gives the same rows, if tables() is consumed in order."""

    def __init__(self, scale):
        self.dice, self.scale = random.Random(1), scale
        self.vocabulary = [self.new_word() for _ in range(4000)] + ['café', 'über', 'señor']

    def new_word(self):
        dice = self.dice
        return ''.join(dice.choice('bcdfglmnprstv') + dice.choice('aeiou') for _ in range(dice.randint(2, 4)))

    def scaled(self, count):
        return max(1, int(count * self.scale))

    def ids(self, count):
        return range(1, self.scaled(count) + 1)

    def skewed(self, count):
        """A number below `count`; small ones are more frequent."""
        return int(count * self.dice.random() ** 2)

    def words(self, count):
        return ' '.join(self.vocabulary[self.skewed(len(self.vocabulary))] for _ in range(count))

    def amount(self, limit, digits=2):
        return f'{self.dice.random() * limit:.{digits}f}'

    def time(self, number, count):
        """The rows of a table are spread over nearly four years."""
        seconds = int(number / self.scaled(count) * 1.2e8) + self.dice.randrange(3000)
        return str(datetime.datetime(2021, 1, 1) + datetime.timedelta(seconds=seconds))

    def posts(self):
        for i in self.ids(20000):
            yield (i, self.dice.randint(1, 50), self.time(i, 20000), self.words(80), self.words(5),
                   'publish' if i % 23 else 'draft', f'n-{i}', i - 3 if i % 4 == 3 else 0, POST_TYPES[i % 4])

    def attributes(self, post):
        dice = self.dice
        by_type = {
            'product': {'_price': self.amount(500), '_sku': f'SKU-{post}',
                        '_stock_status': dice.choice(['instock'] * 4 + ['outofstock']),
                        '_featured': dice.choice(['no'] * 30 + ['yes']), 'total_sales': dice.randrange(900),
                        '_color': dice.choice(self.vocabulary[:12])},
            'shop_order': {'_customer_user': dice.randrange(2000), '_order_total': self.amount(900),
                           '_billing_email': email(dice.randrange(2000)), '_billing_name': self.words(2),
                           '_paid_date': self.time(post, 20000)}}
        attributes = by_type.get(POST_TYPES[post % 4], {'_thumb': dice.randrange(self.scaled(20000))})
        while len(attributes) < 15:
            attributes[f'_x{dice.randrange(60)}'] = self.words(dice.randint(1, 6))
        return attributes

    def postmeta(self):
        rows = ((post, key, str(value)) for post in self.ids(20000)
                for key, value in self.attributes(post).items())
        return ((i, *row) for i, row in enumerate(rows, 1))

    def term_rel(self):
        return ((i, term) for i in self.ids(20000) for term in sorted({self.skewed(300) for _ in range(3)}))

    def customers(self):
        for i in self.ids(20000):
            yield (i, email(i), self.words(2).title(), self.dice.choice(['DE', 'FR', 'US', 'US', 'GB', 'PL']),
                   str(100000 + i), str(uuid.UUID(int=self.dice.getrandbits(128))), self.time(i, 20000))

    def legacy(self):
        for i in self.ids(3000):
            yield (i, email(i * 5), email(i * 5).capitalize(), 100000 + i * 5, str(i * 5), self.amount(500),
                   self.time(i, 3000)[:10])

    def orders(self):
        for i in self.ids(100000):
            customer = self.dice.randint(1, self.scaled(19000))
            yield (i, customer, self.dice.choice(ORDER_STATES), self.amount(500), self.amount(50, 6),
                   self.time(i, 100000), self.time(i, 100000), email(customer),
                   None if i % 9 else self.dice.choice(self.vocabulary[:40]),
                   None if i % 50 else self.time(i, 100000))

    def items(self):
        for i in self.ids(200000):
            yield i, (i + 1) // 2, 1 + self.skewed(5000), self.dice.randint(1, 5), self.amount(100)

    def eav(self, value):
        """Every seventh entity has other values in a second store."""
        keys = ((attribute, store, entity) for entity in self.ids(10000) for attribute in range(1, 5)
                for store in range(1 if entity % 7 else 2))
        return ((i, *key, value()) for i, key in enumerate(keys, 1))

    def events(self):
        dice = self.dice
        for i in self.ids(50000):
            document = {'type': dice.choice(['view', 'view', 'click', 'buy']), 'n': dice.randrange(1000),
                        'user': {'id': dice.randrange(5000), 'lang': dice.choice(['de', 'en', 'fr'])},
                        'tags': [dice.choice(self.vocabulary[:50]) for _ in range(4)], 'text': self.words(25)}
            yield i, json.dumps(document), dice.randrange(5000), self.time(i, 50000)

    def docs(self):
        return ((i, self.words(5), self.words(100) + ('' if i % 3 else ' café')) for i in self.ids(15000))

    def tree(self):
        for i in self.ids(3000):
            width = self.dice.choice([1, 1, 1, 9, 61])
            yield i, i // 6 or None, i * 2, i * 2 + width, f'/{i // 36}/{i // 6}/{i}'

    def tables(self):
        return {'posts': self.posts(), 'postmeta': self.postmeta(), 'term_rel': self.term_rel(),
                'customers': self.customers(), 'legacy': self.legacy(), 'orders': self.orders(),
                'items': self.items(), 'entity': ((i, f'SKU-{i}') for i in self.ids(10000)),
                'eav_int': self.eav(lambda: self.dice.randrange(5)),
                'eav_text': self.eav(lambda: self.words(3)), 'eav_dec': self.eav(lambda: self.amount(500)),
                'events': self.events(), 'docs': self.docs(), 'tree': self.tree()}

    def placeholders(self):
        """The words and long lists in application.sql."""
        def numbers(count):
            return (self.dice.randint(1, 20000) for _ in range(count))

        def pairs(count):
            return ((number, self.dice.randint(0, 30)) for number in numbers(count))

        words, ids = self.vocabulary, list(map(str, numbers(5000)))
        return {'common': words[0], 'tag': words[7], 'mid': words[200], 'rare': words[3000],
                'ids': ','.join(ids), 'ids_200': ','.join(ids[:200]), 'ids_1000': ','.join(ids[:1000]),
                'quoted_ids': ','.join(map(repr, ids)),
                'emails': ','.join(repr(email(number).capitalize()) for number in numbers(5000)),
                'pairs': ','.join(f'({post},{term})' for post, term in pairs(1000)),
                'alternatives': ' OR '.join(f'(object_id={post} AND term_id={term})'
                                            for post, term in pairs(400))}
