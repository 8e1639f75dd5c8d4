"""SQL as immutable trees. Each node can list its simpler variants, for the reducer."""
import dataclasses
import decimal


def literal(value):
    if value is None:
        return 'NULL'
    if isinstance(value, float):
        return repr(value) + 'e0' * ('e' not in repr(value))
    if isinstance(value, decimal.Decimal):
        return f'{value:f}'
    if isinstance(value, bytes):
        return f"_binary x'{value.hex()}'"
    if isinstance(value, str):
        return "'" + value.replace('\\', '\\\\').replace("'", "''") + "'"
    return str(value)


@dataclasses.dataclass(frozen=True)
class Value:
    """A literal, or a parameter if the statement is prepared."""
    value: object


@dataclasses.dataclass(frozen=True)
class Node:
    template: str  # with {} for each child; the separator of a list
    children: tuple
    role: str = 'clause'  # an 'expression' can be replaced by an operand; a 'list' can lose members
    kind: str = ''  # of an expression (values.py)


def clause(template, *children):
    return Node(template, children)


def expression(template, *children):
    return Node(template, children, 'expression')


def listing(children, separator=', '):
    return Node(separator, tuple(children), 'list')


def optional(template, *children):
    return listing([clause(template, *children)])


def render(node, parameters=None):
    if isinstance(node, str):
        return node
    if isinstance(node, Value):
        if parameters is None:
            return literal(node.value)
        parameters.append(node.value)
        return '?'
    parts = [render(child, parameters) for child in node.children]
    return node.template.join(parts) if node.role == 'list' else node.template.format(*parts)


def is_expression(node):
    return isinstance(node, Node) and node.role == 'expression'


def simpler(node):
    """Expressions keep their kind, so that no new conversion can cause another failure."""
    if not isinstance(node, Node):
        return
    children = node.children
    if node.role == 'expression':
        yield from (x for x in filter(is_expression, children) if x.kind == node.kind)
    for i in range(len(children) if node.role == 'list' else 0):
        yield dataclasses.replace(node, children=children[:i] + children[i + 1:])
    for i, child in enumerate(children):
        for variant in simpler(child):
            yield dataclasses.replace(node, children=(*children[:i], variant, *children[i + 1:]))


@dataclasses.dataclass(frozen=True)
class Step:
    # setup, define, write, uncounted (a write without its count), trial (a write that is rolled back), query,
    # sorted (a query with a total order) or partition
    kind: str
    tree: object  # of a partition: a query whose last child is the predicate
    table: str = ''  # whose rows are compared afterwards; spaces separate several
    prepared: bool = False
    tolerated: tuple = ()  # errors of the reference that the manual says drover may not have

    @property
    def reads(self):
        return self.kind in ('query', 'sorted', 'partition')

    def __str__(self):
        return render(self.tree) + ('; -- prepared' if self.prepared else ';')
