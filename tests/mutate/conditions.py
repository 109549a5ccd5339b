# SPDX-License-Identifier: Apache-2.0
"""Finds the conditions in C source, chooses mutants among them, and writes them into the source."""

import hashlib
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Optional

TOKEN = re.compile(r"""(?P<skip>/\*.*?\*/|//[^\n]*|^[ \t]*\#(?:\\\n|[^\n])*)
                       |"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\w+|<<=|>>=|&&|\|\||->|[-+*/%&|^<>=!]=|\S""", re.S | re.M | re.X)
SEPARATORS = set("; , ? : { = += -= *= /= %= &= |= ^= <<= >>= return else do case".split())
STATEMENT_HEAD = re.compile(r"if|while|for|switch|\w*for_each\w*")
NOT_MUTATED = {"assert", "_Static_assert", "static_assert", "sizeof"}
JUMPS = {"return", "goto", "break", "continue"}


@dataclass
class Node:
    """A token, or a pair of brackets with its contents. start and end are offsets in the source."""
    text: str
    start: int
    end: int
    inside: list["Node"]


@dataclass(frozen=True)
class Mutant:
    file: str
    line: int
    function: str
    condition: str          # with white space normalised
    occurrence: int         # of the same condition and kind in this function, from 1
    value: Optional[bool]   # replaces the value of the condition; None negates it
    start: int
    end: int

    @property
    def kind(self) -> str:
        return {None: "negated", True: "always true", False: "always false"}[self.value]

    @property
    def name(self) -> str:
        """Identifies the mutant. It does not depend on other code in the file."""
        suffix = f" #{self.occurrence}" if self.occurrence > 1 else ""
        return f"{self.file} {self.function}(): {self.kind}: {self.condition}{suffix}"

    def __str__(self) -> str:
        return self.name.replace(" ", f":{self.line} ", 1)


Change = tuple[list[Node], Optional[bool]]


def parse(source: str) -> list[Node]:
    stack = [Node("", 0, 0, [])]
    for match in TOKEN.finditer(source):
        if match["skip"]:
            continue
        if match[0] in (")", "]", "}"):
            stack.pop().end = match.end()
            continue
        node = Node(match[0], match.start(), match.end(), [])
        stack[-1].inside.append(node)
        if node.text in ("(", "[", "{"):
            stack.append(node)
    return stack[0].inside


def texts(nodes: list[Node]) -> list[str]:
    return [node.text for node in nodes]


def split(nodes: list[Node], separator: str) -> list[list[Node]]:
    parts: list[list[Node]] = [[]]
    for node in nodes:
        if node.text == separator:
            parts.append([])
        else:
            parts[-1].append(node)
    return parts


def is_compound(nodes: list[Node]) -> bool:
    """Whether the outermost operator, apart from ! and brackets, is && or ||."""
    words = [word for word in texts(nodes) if word not in ("!", "caa_likely", "caa_unlikely")]
    if words == ["("]:
        return is_compound(nodes[-1].inside)
    return not SEPARATORS.intersection(words) and ("&&" in words or "||" in words)


def is_constant(nodes: list[Node]) -> bool:
    """Planted bugs (target/base/mutate.h) are constants in the daemon."""
    return texts(nodes) in ([], ["0"], ["1"], ["true"], ["false"], ["MUTATION", "("], ["!", "MUTATION", "("])


def is_planted(nodes: list[Node]) -> bool:
    """Whether the condition can only be true with a planted bug."""
    return all(any(texts(operand) == ["MUTATION", "("] for operand in split(term, "&&")) for term in split(nodes, "||"))


def operand_changes(nodes: list[Node], removed: Optional[bool]) -> Iterator[Change]:
    """Negates and removes each operand of && and ||. `removed` is the value that removes `nodes` as a whole, if any."""
    if is_constant(nodes) or is_planted(nodes):
        return
    for operator, neutral in (("||", False), ("&&", True)):
        operands = split(nodes, operator)
        if len(operands) > 1 and not SEPARATORS.intersection(texts(nodes)):
            operands = [operand for operand in operands if not is_constant(operand) and not is_planted(operand)]
            for operand in operands:
                yield from operand_changes(operand, neutral if len(operands) > 1 else removed)
            return
    if not is_compound(nodes):  # changes() comes to the operands in brackets by itself
        yield nodes, None
    if removed is not None:
        yield nodes, removed


def statement_end(nodes: list[Node], first: int) -> int:
    """The index behind the block or simple statement that begins at `first`."""
    return next((i + 1 for i in range(first, len(nodes)) if nodes[i].text in (";", "{")), len(nodes))


def jumps(statement: list[Node]) -> bool:
    """Whether a statement or block ends with a jump, as the branch of a guard clause does."""
    if texts(statement) == ["{"]:
        statements = split(statement[0].inside, ";")
        statement = statements[-2] if len(statements) > 1 and not statements[-1] else []
        statement = split(statement, "{")[-1]
    return bool(statement) and statement[0].text in JUMPS


def head_changes(keyword: str, head: list[Node], body: list[Node]) -> Iterator[Change]:
    if keyword == "if":
        removed = not jumps(body)
        found = list(operand_changes(head, removed))
        yield from found
        if len(found) > 2:
            yield head, removed
    elif keyword == "while":
        yield from operand_changes(head, None)
    elif keyword == "for":
        yield from operand_changes(split(head, ";")[1], None)


def changes(nodes: list[Node]) -> Iterator[Change]:
    """The changes in a sequence of statements or expressions. One may come twice."""
    expression: list[Node] = []
    skip_to = 0
    for i, node in enumerate(nodes + [Node(";", 0, 0, [])]):
        before = nodes[i - 1].text if i else ""
        if node.text == "static":  # initialisers have to stay constant
            skip_to = statement_end(nodes, i)
        if i < skip_to:
            continue
        if node.text == "(" and STATEMENT_HEAD.fullmatch(before):
            expression = []
            end = statement_end(nodes, i + 1)
            yield from head_changes(before, node.inside, nodes[i + 1:end])
            if is_planted(node.inside):
                skip_to = end
            elif before == "for":
                yield from changes(node.inside)
            else:
                yield from nested_changes(node.inside)
            continue
        if node.text in SEPARATORS:
            if node.text == "?" and nodes[i + 1].text != ":":
                yield from operand_changes(expression, True)
            elif "&&" in texts(expression) or "||" in texts(expression):
                yield from operand_changes(expression, None)
            expression = []
        else:
            expression.append(node)
        if node.inside and before not in NOT_MUTATED:
            yield from changes(node.inside)


def nested_changes(head: list[Node]) -> Iterator[Change]:
    """The changes within the operands of the condition of a statement."""
    if SEPARATORS.intersection(texts(head)):
        yield from changes(head)
        return
    for node in head:
        yield from changes(node.inside)


def find(file: str, source: str) -> list[Mutant]:
    """All mutants of the functions in a file, in the order of the source."""
    mutants = []
    top = parse(source)
    for name, parameters, body in zip(top, top[1:], top[2:]):
        if parameters.text != "(" or body.text != "{":
            continue
        seen: Counter[tuple[str, Optional[bool]]] = Counter()
        places = {(nodes[0].start, nodes[-1].end, value) for nodes, value in changes(body.inside)}
        for start, end, value in sorted(places, key=lambda place: (place[0], place[1], str(place[2]))):
            condition = " ".join(source[start:end].split())
            seen[condition, value] += 1
            mutants.append(Mutant(file, source.count("\n", 0, start) + 1, name.text, condition, seen[condition, value], value, start, end))
    return mutants


def sample(mutants: list[Mutant], seed: int, count: int) -> list[Mutant]:
    """The `count` mutants with the lowest hashes, in the order of `mutants`."""
    chosen = set(sorted(mutants, key=lambda mutant: hashlib.sha256(f"{seed} {mutant.name}".encode()).digest())[:count])
    return [mutant for mutant in mutants if mutant in chosen]


def instrument(source: str, numbered: dict[Mutant, int]) -> str:
    """Wraps each condition in a call of mutant_value() (switch.h). Line numbers stay."""
    insertions = []
    for mutant, number in numbered.items():
        change = {None: "MUTANT_NEGATE", True: "MUTANT_TRUE", False: "MUTANT_FALSE"}[mutant.value]
        insertions.append((mutant.start, -mutant.end, f"mutant_value({number}, {change}, ("))
        insertions.append((mutant.end, 0, "))"))
    for offset, _, text in sorted(insertions, reverse=True):
        source = source[:offset] + text + source[offset:]
    return source
