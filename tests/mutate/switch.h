/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Switches mutants on at run time, and records which of them a test reaches. All processes of a
 * test share one table, the file $HF_MUTANTS, which trial.py writes and reads. Any thread may call
 * mutant_value().
 */
#ifndef TESTS_MUTATE_SWITCH_H
#define TESTS_MUTATE_SWITCH_H

enum mutant_change { MUTANT_FALSE, MUTANT_TRUE, MUTANT_NEGATE };

struct mutant {
	unsigned on;
	unsigned reached;  /* its code was executed */
	unsigned infected; /* 0: the mutant never had another value; else its rank by that time */
};

/* Indexed by the mutants' numbers, which begin at 1. NULL: no table, all mutants are off. */
extern struct mutant *mutant_table;

static inline _Bool mutant_value(unsigned number, enum mutant_change change, _Bool value)
{
	const _Bool mutated = change == MUTANT_NEGATE ? !value : change == MUTANT_TRUE;
	struct mutant *m;

	if (!mutant_table)
		return value;
	m = &mutant_table[number];
	if (!m->reached)
		m->reached = 1;
	if (mutated == value)
		return value;
	if (!m->infected)
		m->infected = __atomic_add_fetch(&mutant_table[0].infected, 1, __ATOMIC_RELAXED);
	return m->on ? mutated : value;
}

/*
 * Exchanges < and <=, or > and >=, which differ only for equal operands. Adding 0 gives a bit-field
 * a type that a variable can have.
 */
#define MUTANT_BOUND(number, left, relation, right)                                              \
	({                                                                                       \
		const __auto_type mutant_left = (left) + 0;                                      \
		const __auto_type mutant_right = (right) + 0;                                    \
		const _Bool mutant_holds = mutant_left relation mutant_right;                    \
		const _Bool mutant_shifted = mutant_holds != (mutant_left == mutant_right);      \
                                                                                                 \
		mutant_value(number, mutant_shifted ? MUTANT_TRUE : MUTANT_FALSE, mutant_holds); \
	})

#endif
