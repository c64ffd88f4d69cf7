/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The order in which other CPUs see our accesses: docs/design/maps.md#memory-order. */
#pragma once

#include <linux/types.h>

/* READ and WRITE access memory exactly once. They order nothing on arm64. */
#define READ(x) (*(volatile typeof(x) *)&(x))
#define WRITE(x, v) (*(volatile typeof(x) *)&(x) = (v))

/* FENCE orders all earlier accesses before all later ones on arm64. On amd64 it binds only the compiler, so a later load
 * may still pass an earlier store there.
 *
 * BPF has no fence, but an atomic operation that returns the old value is fully ordered, also one on our own stack. Here
 * the old value is the number itself, so no spare register is needed: pass any number that is at hand, but no pointer.
 * On amd64 the loader removes both instructions (loader/fences.go). */
#define FENCE(number)                                                                \
	({                                                                           \
		__u64 fence_slot;                                                    \
		asm volatile("*(u64 *)%[slot] = %[value]\n"                          \
			     "%[value] = atomic_fetch_add((u64 *)%[slot], %[value])" \
			     : [slot] "=m"(fence_slot)                               \
			     : [value] "r"(number)                                   \
			     : "memory");                                            \
	})

/* READ_ACQUIRE reads a word that says whether other fields are valid. Later accesses happen after it. */
#define READ_ACQUIRE(x)                        \
	({                                     \
		typeof(x) acquired = READ(x);  \
		FENCE(acquired);               \
		acquired;                      \
	})

/* WRITE_RELEASE writes such a word. Earlier accesses happen before it. */
#define WRITE_RELEASE(x, v)                \
	({                                 \
		typeof(x) released = (v);  \
		FENCE(released);           \
		WRITE(x, released);        \
	})
