#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# locks.py must find what is planted in a small tree, and nothing else. Prints the difference.
set -u
locks=$(cd "$(dirname "$0")" && pwd)/locks.py
dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
cd "$dir" && mkdir admin admin2 io || exit 1

printf '%s\n' 'static int login(void)' '	pthread_mutex_lock(&a);' 'void *submit(int n)' '	pthread_mutex_unlock(&a);' \
	'	__atomic_load_n(&n, 0);' '	__atomic_add_fetch(&n, 1, 0);' '	pthread_rwlock_rdlock(&b);' '	uatomic_inc(&n);' \
	'	atomic_exchange(&n, 1);' | tee admin/a.c admin2/a.c > io/a.c
printf '%s\n' 'admin: not on the path' 'io/a.c login' '	gone: at a login' > list
diff - <(python3 -B "$locks" list admin/a.c admin2/a.c io/a.c 2>&1) << END
admin2/a.c:2: login
admin2/a.c:6: submit
admin2/a.c:7: submit
admin2/a.c:8: submit
admin2/a.c:9: submit
io/a.c:6: submit
io/a.c:7: submit
io/a.c:8: submit
io/a.c:9: submit
list: io/a.c gone has no lock or atomic operation
END
