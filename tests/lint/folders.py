#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints what breaks the order of folders that a table gives (folders.txt).

usage: folders.py TABLE includes        #include lines, and the table itself
       folders.py TABLE calls BUILD     symbols of the object files in BUILD/obj

The sources are in the working directory.
"""
import collections
import os
import re
import subprocess
import sys


def check_groups(path, groups, folders):
    """A folder uses only earlier ones, so none uses a later group if the groups do not mix."""
    reached = 0
    for folder in folders:
        group = '/'.join(folder.split('/')[:2 if folder.startswith('target/') else 1])
        if group not in groups:
            print(f'{path}: {folder} is in no group (expected one of {" ".join(groups)})')
        elif groups.index(group) < reached:
            print(f'{path}: {folder} stands below a folder of {groups[reached]}')
        else:
            reached = groups.index(group)


def read_table(path):
    """What each folder may use, the circles of files that have a reason, what tables may call, and
    the modules: pairs of their folders and their public headers."""
    may, circles, tables, modules, groups = {}, [], {}, [], []
    for number, line in enumerate(open(path), 1):
        left, colon, right = line.partition(':')
        if line.startswith('#') or not colon:
            continue
        uses, _, reason = right.partition('(')
        names, uses = left.split(), uses.split()
        if len(names) > 1 and not reason:
            print(f'{path}:{number}: a circle without its reason in brackets')
        if names[0] == 'groups':
            groups = uses
            continue
        if names[0] == 'circle':
            circles.append({f'{names[1]}/{name}.c' for name in uses})
            continue
        if names[0] == 'table':
            tables[names[1]] = set(uses)
            continue
        if names[0] == 'public':
            modules.append((set(names[1:]), set(uses)))
            continue
        for used in uses:
            if used not in may:
                print(f'{path}:{number}: a circle between folders, or an unknown one: '
                      f'{used} is not above {names[0]}')
        for name in names:
            may[name] = set(uses) | set(names)
    if groups:
        check_groups(path, groups, may)
    return may, circles, tables, modules


def sources(may, ending):
    for folder in may:
        for name in sorted(os.listdir(folder)) if os.path.isdir(folder) else []:
            if name.endswith(ending):
                yield folder, f'{folder}/{name}'


def check_listed(may):
    """The other checks read only the folders of the table."""
    for top in sorted({folder.split('/')[0] for folder in may}):
        for folder, below, names in os.walk(top):
            below[:] = sorted(set(below) - {'node_modules'})
            if folder not in may and any(name.endswith(('.c', '.h')) for name in names):
                print(f'{folder}: has C sources, but no line in the table')


def check_includes(may, modules):
    for folder, name in sources(may, ('.c', '.h')):
        for number, line in enumerate(open(name), 1):
            found = re.match(r'#\s*include\s*(["<])(([^">]*)/[^/">]*)[">]', line)
            if not found:
                continue
            quote, header, used = found.groups()
            if quote == '<' and not os.path.exists(header):
                continue
            if used not in may[folder]:
                print(f'{name}:{number}: {folder} may not include {used}')
            for inside, public in modules:
                if used in inside and folder not in inside and header not in public:
                    print(f'{name}:{number}: {header} is private '
                          f'(expected one of {" ".join(sorted(public))})')


def read_symbols(may, build):
    """The symbols that each source file defines, and those it uses. Old object files are ignored."""
    names = {}
    for _, name in sources(may, '.c'):
        path = f'{build}/obj/{name[:-2]}.o'
        if os.path.exists(path):
            names[path] = name
        else:
            print(f'{path}: not built')
    symbols = {name: (set(), set()) for name in names.values()}
    # One run for all files, because nm loads the compilers' plugins at each start.
    command = ['nm', '--portability', '--print-file-name', *names]
    out = subprocess.run(command, capture_output=True, text=True, check=True).stdout if names else ''
    for line in out.splitlines():
        path, _, rest = line.rpartition(': ')
        symbol, kind = rest.split()[:2]
        if kind in 'TDBRVWCU':
            symbols[names[path]][kind == 'U'].add(symbol)
    return symbols


def find_circles(graph):
    """Sets of files that call each other (Tarjan's strongly connected components)."""
    index, low, stack, found = {}, {}, [], []

    def visit(v):
        index[v] = low[v] = len(index)
        stack.append(v)
        for w in sorted(graph[v]):
            if w not in index:
                visit(w)
            if w in stack:
                low[v] = min(low[v], low[w])
        if low[v] == index[v]:
            at = stack.index(v)
            found.append(set(stack[at:]))
            del stack[at:]

    for v in graph:
        if v not in index:
            visit(v)
    return found


def check_calls(may, circles, tables, build):
    symbols = read_symbols(may, build)
    # holdfast-doctor is a program of its own and may define a name that the daemon has, too.
    where = collections.defaultdict(set)
    for name, (defined, _) in symbols.items():
        for symbol in defined:
            where[symbol].add(name)
    graph = {name: set() for name in symbols}
    for name, (_, used) in symbols.items():
        folder = os.path.dirname(name)
        for symbol in sorted(used & set(where)):
            owners = {os.path.dirname(f) for f in where[symbol]}
            if not owners & (may[folder] | tables.get(name, set())):
                print(f'{name}: {folder} may not use {symbol}() of {min(owners)}')
            graph[name] |= {f for f in where[symbol] if os.path.dirname(f) == folder}
    for circle in find_circles(graph):
        if len(circle) > 2 and not any(circle <= known for known in circles):
            print('a circle of files without a reason in the table: ' + ' '.join(sorted(circle)))


def main():
    may, circles, tables, modules = read_table(sys.argv[1])
    if sys.argv[2] == 'includes':
        check_listed(may)
        check_includes(may, modules)
    else:
        check_calls(may, circles, tables, sys.argv[3])


main()
