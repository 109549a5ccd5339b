# SPDX-License-Identifier: Apache-2.0
"""The table of the figures that tests report through tests/figure.h and tests/figure.sh."""


def table(text):
    """Returns one row for each name and aim in the lines of $HF_FIGURES, with the worst value reported. Raises ValueError on a bad line."""
    rows = {}
    for line in text.splitlines():
        try:
            name, value, unit, bound, aim = line.split("\t")
            rows.setdefault((name, unit, {"max": max, "min": min}[bound], float(aim)), []).append(float(value))
        except (ValueError, KeyError):
            raise ValueError(f"figure {line!r}: expected NAME, VALUE, UNIT, max or min, AIM") from None
    width = max((len(name) for name, *_ in rows), default=0)
    lines, missed = [f"{'figure':{width}} {'worst':>10} {'':8} {'aim':>12} {'samples':>7}"], 0
    for (name, unit, worst, aim), values in rows.items():
        met = worst(*values, aim) == aim
        missed += not met
        target = f"{'<=' if worst is max else '>='} {aim:g}"
        lines.append(f"{name:{width}} {worst(values):10g} {unit:8} {target:>12} {len(values):7}  {'met' if met else 'MISSED'}")
    return "\n".join(lines + [f"{len(rows) - missed} aims met, {missed} missed"])
