"""The rows of schema.sql, the same for each run: 320,000 at scale 1, with the skew of a real shop."""
import datetime
import json
import random

FIRST = "Anna Ben Chloé David Emma Felix Grace Hugo Inès Jack Kate Liam Mia Noah Olga Paul Rosa Sam Tom Zoe"
LAST = "Smith Müller García Rossi Novak Kim Silva Dubois Jansen Brown Zimmer Olsen"
THINGS = "lamp chair table kettle backpack jacket speaker blanket mirror shelf bottle helmet pillow clock"
MADE_OF = "oak steel cotton glass bamboo leather copper wool marble linen walnut ceramic rubber granite"
SYLLABLES = "ba ce di fo gu ha ki lo mu ne pa ri so tu ve wa"
STATUS = {"new": 1, "paid": 2, "shipped": 5, "delivered": 86, "cancelled": 5, "refunded": 1}
COUNTRY = {"US": 400, "DE": 200, "GB": 150, "FR": 100, "ES": 50, "IT": 50, "NL": 30, "SE": 15, "NZ": 5}
METHOD = {"card": 70, "paypal": 20, "transfer": 9, "voucher": 1}


class Shop:
    """Each table is a method that yields its rows. Call them in the order of TABLES."""
    TABLES = "categories customers products orders order_items payments reviews product_tags".split()

    def __init__(self, scale):
        self.r = random.Random(1)
        self.customers_n, self.products_n, self.orders_n, self.reviews_n = (
            int(n * scale) for n in (20000, 10000, 60000, 20000))
        parts = SYLLABLES.split()
        self.words = [a + b + c for a in parts for b in parts for c in parts]

    def weighted(self, weights):
        return self.r.choices(list(weights), list(weights.values()))[0]

    def one(self, words):
        return self.r.choice(words.split())

    def text(self, n):
        return " ".join(self.words[int(len(self.words) * self.r.random() ** 3)] for _ in range(n))

    @staticmethod
    def time(year, years, part):
        return datetime.datetime(year, 1, 1) + datetime.timedelta(seconds=int(part * years * 365.4 * 86400))

    def categories(self):
        for i in range(1, 101):
            yield i, i // 10 or None, f"Category {i}", f"category-{i}"

    def customers(self):
        r = self.r
        for i in range(1, self.customers_n + 1):
            last = self.one(LAST) if r.random() < 0.1 else r.choice(self.words).title()
            yield (i, f"user{i}@example.com", self.one(FIRST), last, self.weighted(COUNTRY),
                   r.choice(self.words[:300]).title(),
                   self.weighted({"basic": 80, "silver": 14, "gold": 5, "platinum": 1}),
                   int(r.random() < 0.99), self.time(1950, 55, r.random()).date() if i % 3 else None,
                   json.dumps({"language": self.one("en de fr"), "newsletter": i % 2 == 0}),
                   self.time(2021, 4, i / self.customers_n),
                   None if i % 50 else self.time(2024, 1, r.random()))

    def products(self):
        r = self.r
        for i in range(1, self.products_n + 1):
            name = f"{self.text(1).title()} {self.one(MADE_OF) if i % 5 == 0 else ''} {self.one(THINGS)}"
            yield (i, r.randint(1, 100), f"SKU-{i:06}", name, self.text(30), f"Brand {r.randint(1, 40)}",
                   f"{r.uniform(1, 500):.2f}", r.randint(0, 200), round(r.uniform(0.1, 20), 2),
                   int(r.random() < 0.95), self.time(2024, 1, r.random()))

    def orders(self):
        r = self.r
        for i in range(1, self.orders_n + 1):
            status, made = self.weighted(STATUS), self.time(2023, 2, i / self.orders_n)
            sent = made + datetime.timedelta(hours=r.randint(5, 120))
            yield (i, self.weighted({1: 96, 2: 3, 3: 1}), r.randint(1, self.customers_n), f"N{i:011}", status,
                   f"{5 + 4995 * r.random() ** 8:.2f}", None if i % 9 else f"SAVE{i % 20}", made,
                   sent if status in ("shipped", "delivered") else None)

    def order_items(self):
        r = self.r
        for i in range(1, self.orders_n + 1):
            for line in range(1, r.choice((1, 1, 2, 2, 3, 4)) + 1):
                yield (i, line, 1 + int(self.products_n * r.random() ** 2), r.choice((1, 1, 1, 2, 3)),
                       f"{r.uniform(1, 500):.2f}")

    def payments(self):
        r = self.r
        for i in range(1, self.orders_n + 1):
            if i % 12:
                paid = self.time(2023, 2, i / self.orders_n).replace(microsecond=r.randrange(10 ** 6))
                yield (None, i, self.weighted(METHOD), f"{r.uniform(5, 900):.4f}",
                       f"{r.randrange(2)}.{r.randrange(10 ** 18):018}", paid)

    def reviews(self):
        r = self.r
        remarks = {"": 96, "It arrived broken.": 1, "Disappointing.": 1, "I was disappointed.": 1,
                   "I want a refund.": 1}
        for i in range(1, self.reviews_n + 1):
            yield (i, r.randint(1, self.products_n), r.randint(1, self.customers_n),
                   self.weighted({5: 55, 4: 25, 3: 8, 2: 4, 1: 8}),
                   f"{self.text(20)}. {self.weighted(remarks)}", self.time(2023, 2, r.random()).date())

    def product_tags(self):
        for i in range(1, self.products_n + 1):
            for tag in self.r.sample(range(60), self.r.choice((1, 2, 3, 4))):
                yield i, f"tag{tag}"
