/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first word of each page in memory is SENTINEL, and struct page has the data of that word. A
 * page that the kernel has taken has lost the sentinel. So a reader checks it after its copy. A
 * writer exchanges it before its copy, and nothing else sets it.
 */
#include "target/serve/cache/page_pool.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "target/runtime/base/min.h"
#include "target/runtime/io/lazy_memory.h"

#define SENTINEL UINT64_MAX

enum {
	SECTOR = 512,
	PAGE = 4096,
	WORD = sizeof(uint64_t),
	EXTENT = 1 << 20, /* bytes of a store that are in one shard */
	SHARDS = 16,
	USES_MAX = 3,
};

struct page_owner {
	_Atomic uint64_t refs; /* its user, and each page */
	uint64_t serial;
	atomic_bool ended;
};

/* All zeroes is an unused one. */
struct page {
	struct page_owner *owner;
	uint64_t index, first_word;
	uint32_t next; /* in its bucket, or in the free list; pages are numbered from 1 */
	uint8_t valid; /* a bit for each sector */
	uint8_t uses;
};

static struct shard {
	alignas(64) pthread_mutex_t lock;
	struct page *pages; /* with an unused first element; the buckets follow */
	uint32_t *buckets;
	uint8_t *data;
	uint32_t touched, hand, free; /* page numbers */
} shards[SHARDS];

static pthread_mutex_t setup_lock = PTHREAD_MUTEX_INITIALIZER;
static _Atomic uint64_t pool_bytes;
static uint32_t shard_pages; /* 0 until the shards are set up */
static uint64_t serials;
static atomic_bool suspended;

/* ---- the pages of a shard, with its lock ----------------------------------------------------- */

static uint32_t hash_of(const struct page_owner *o, uint64_t index)
{
	return (uint32_t)((index + (o->serial << 40)) * UINT64_C(0x9e3779b97f4a7c15) >> 32);
}

static uint32_t *bucket_of(const struct shard *s, const struct page_owner *o, uint64_t index)
{
	return &s->buckets[(uint64_t)hash_of(o, index) * shard_pages >> 32];
}

static uint8_t *data_of(const struct shard *s, const struct page *p)
{
	return s->data + (size_t)(p - s->pages - 1) * PAGE;
}

static _Atomic uint64_t *sentinel_of(const struct shard *s, const struct page *p)
{
	return (_Atomic uint64_t *)data_of(s, p);
}

static struct page *page_find(const struct shard *s, const struct page_owner *o, uint64_t index)
{
	uint32_t n = *bucket_of(s, o, index);

	while (n && (s->pages[n].owner != o || s->pages[n].index != index))
		n = s->pages[n].next;
	return n ? &s->pages[n] : NULL;
}

static void owner_release(struct page_owner *o)
{
	if (!--o->refs)
		free(o);
}

static void page_free(struct shard *s, struct page *p)
{
	const uint32_t n = (uint32_t)(p - s->pages);
	uint32_t *link = bucket_of(s, p->owner, p->index);

	while (*link != n)
		link = &s->pages[*link].next;
	*link = p->next;
	owner_release(p->owner);
	*p = (struct page){ .next = s->free };
	s->free = n;
}

static void evict(struct shard *s)
{
	for (;;) {
		struct page *p = &s->pages[s->hand = s->hand % shard_pages + 1];

		if (!p->uses || p->owner->ended) {
			page_free(s, p);
			return;
		}
		p->uses--;
	}
}

static struct page *page_new(struct shard *s, struct page_owner *o, uint64_t index)
{
	uint32_t *bucket = bucket_of(s, o, index), n;

	if (!s->free && s->touched == shard_pages)
		evict(s);
	n = s->free ?: ++s->touched;
	s->free = s->pages[n].next;
	s->pages[n] = (struct page){ .owner = o, .index = index, .next = *bucket };
	*bucket = n;
	o->refs++;
	return &s->pages[n];
}

/* ---- ranges ---------------------------------------------------------------------------------- */

/* Goes through a range in pieces of up to a page, with the lock of the piece's shard. */
struct walk {
	const struct page_owner *owner;
	uint64_t at, end;
	struct shard *shard; /* NULL: none is locked */
	struct page *page;   /* NULL: the piece has none */
	unsigned skip, len;  /* the piece within its page */
};

static struct walk walk_begin(const struct page_owner *o, struct span range)
{
	assert(!((range.off | range.len) % SECTOR));
	return (struct walk){ .owner = o, .at = range.off, .end = range.off + range.len };
}

static void walk_unlock(struct walk *w)
{
	if (w->shard)
		pthread_mutex_unlock(&w->shard->lock);
	w->shard = NULL;
}

static bool walk_next(struct walk *w)
{
	w->at += w->len;
	if (w->at == w->end || w->at % EXTENT == 0)
		walk_unlock(w);
	if (w->at == w->end)
		return false;
	if (!w->shard) {
		w->shard = &shards[(uint64_t)hash_of(w->owner, w->at / EXTENT) * SHARDS >> 32];
		pthread_mutex_lock(&w->shard->lock);
	}
	w->skip = w->at % PAGE;
	w->len = (unsigned)min_u64(PAGE - w->skip, w->end - w->at);
	w->page = page_find(w->shard, w->owner, w->at / PAGE);
	return true;
}

static uint8_t sectors_of(const struct walk *w)
{
	return (uint8_t)(((1U << w->len / SECTOR) - 1) << w->skip / SECTOR);
}

/* Returns the valid sectors. Frees a page that the kernel has taken. */
static uint8_t check_page(struct walk *w)
{
	if (w->page && *sentinel_of(w->shard, w->page) != SENTINEL) {
		page_free(w->shard, w->page);
		w->page = NULL;
	}
	return w->page ? w->page->valid : 0;
}

uint64_t page_pool_find(const struct page_owner *o, struct span range)
{
	struct walk w = walk_begin(o, range);

	while (walk_next(&w)) {
		const unsigned missing = sectors_of(&w) & ~check_page(&w);

		if (missing) {
			walk_unlock(&w);
			return w.at - w.skip + (uint64_t)__builtin_ctz(missing) * SECTOR;
		}
	}
	return w.end;
}

static bool read_piece(struct walk *w, uint8_t *to, enum page_use use)
{
	if (!w->page)
		return false;
	memcpy(to, data_of(w->shard, w->page) + w->skip, w->len);
	if (!w->skip)
		memcpy(to, &w->page->first_word, WORD);
	__atomic_signal_fence(__ATOMIC_SEQ_CST);
#ifndef __SANITIZE_THREAD__ /* which has no fences, and cannot see the kernel either */
	atomic_thread_fence(memory_order_acquire);
#endif
	if (sectors_of(w) & ~check_page(w) || !w->page)
		return false;
	if (use == PAGE_REUSED && w->page->uses < USES_MAX)
		w->page->uses++;
	else if (use == PAGE_USED_UP && !w->page->uses && w->skip + w->len == PAGE)
		page_free(w->shard, w->page);
	return true;
}

bool page_pool_read(struct page_owner *o, struct span range, void *data, enum page_use use)
{
	struct walk w = walk_begin(o, range);

	while (walk_next(&w))
		if (!read_piece(&w, (uint8_t *)data + (w.at - range.off), use)) {
			walk_unlock(&w);
			return false;
		}
	return true;
}

static void write_piece(const struct walk *w, const uint8_t *from)
{
	const unsigned hidden = w->skip ? 0 : WORD;

	if (atomic_exchange(sentinel_of(w->shard, w->page), SENTINEL) != SENTINEL)
		w->page->valid = 0;
	memcpy(&w->page->first_word, from, hidden);
	memcpy(data_of(w->shard, w->page) + w->skip + hidden, from + hidden, w->len - hidden);
	w->page->valid |= sectors_of(w);
}

void page_pool_write(struct page_owner *o, struct span range, const void *data)
{
	struct walk w = walk_begin(o, range);
	uint8_t *run = NULL; /* adjacent pages are offered together */
	size_t run_bytes = 0;

	while (walk_next(&w)) {
		if (!w.page && suspended)
			continue;
		w.page = w.page ?: page_new(w.shard, o, w.at / PAGE);
		write_piece(&w, (const uint8_t *)data + (w.at - range.off));
		if (run && run + run_bytes != data_of(w.shard, w.page)) {
			lazy_offer(run, run_bytes);
			run_bytes = 0;
		}
		if (!run_bytes)
			run = data_of(w.shard, w.page);
		run_bytes += PAGE;
	}
	if (run)
		lazy_offer(run, run_bytes);
}

void page_pool_drop(struct page_owner *o, struct span range)
{
	struct walk w = walk_begin(o, range);

	while (o->refs > 1 && walk_next(&w))
		if (w.page && !(w.page->valid &= (uint8_t)~sectors_of(&w)))
			page_free(w.shard, w.page);
	walk_unlock(&w);
}

/* ---- the pool, with setup_lock --------------------------------------------------------------- */

static size_t table_bytes(void)
{
	return (shard_pages + (size_t)1) * sizeof(struct page) + shard_pages * sizeof(uint32_t);
}

static size_t data_bytes(void)
{
	return (size_t)shard_pages * PAGE;
}

static void shard_empty(struct shard *s)
{
	pthread_mutex_lock(&s->lock);
	for (uint32_t n = 1; n <= s->touched; n++)
		if (s->pages[n].owner)
			owner_release(s->pages[n].owner);
	lazy_discard(s->pages, table_bytes());
	s->touched = s->hand = s->free = 0;
	pthread_mutex_unlock(&s->lock);
	lazy_discard(s->data, data_bytes());
}

static void shards_end(void)
{
	for (struct shard *s = shards; s < shards + SHARDS; s++) {
		if (s->pages && s->data)
			shard_empty(s);
		if (s->pages)
			lazy_unmap(s->pages, table_bytes());
		if (s->data)
			lazy_unmap(s->data, data_bytes());
		*s = (struct shard){ 0 };
	}
	shard_pages = 0;
}

static void shards_begin(void)
{
	shard_pages = (uint32_t)(pool_bytes / SHARDS / PAGE);
	for (struct shard *s = shards; shard_pages && s < shards + SHARDS; s++) {
		pthread_mutex_init(&s->lock, NULL);
		s->pages = lazy_map(table_bytes());
		s->data = lazy_map(data_bytes());
		if (s->pages && s->data)
			s->buckets = (uint32_t *)(s->pages + shard_pages + 1);
		else
			shards_end();
	}
}

uint64_t page_pool_size_for(uint64_t memory)
{
	return memory < READ_CACHE_LEAST_MEMORY ? 0 : memory / READ_CACHE_SHARE;
}

void page_pool_set_size(uint64_t bytes)
{
	pthread_mutex_lock(&setup_lock);
	if (!shard_pages)
		pool_bytes = min_u64(bytes, PAGE_POOL_MAX);
	pthread_mutex_unlock(&setup_lock);
}

uint64_t page_pool_size(void)
{
	return pool_bytes;
}

/* It holds no lock for long, because reactors need them. */
void page_pool_suspend(void)
{
	bool exists;

	pthread_mutex_lock(&setup_lock);
	suspended = true;
	exists = shard_pages;
	pthread_mutex_unlock(&setup_lock);
	for (struct shard *s = shards; exists && s < shards + SHARDS; s++)
		shard_empty(s);
}

void page_pool_resume(void)
{
	suspended = false;
}

void page_pool_end(void)
{
	pthread_mutex_lock(&setup_lock);
	shards_end();
	pthread_mutex_unlock(&setup_lock);
}

struct page_owner *page_owner_new(void)
{
	struct page_owner *o;

	pthread_mutex_lock(&setup_lock);
	if (!shard_pages)
		shards_begin();
	o = shard_pages ? malloc(sizeof(*o)) : NULL;
	if (o)
		*o = (struct page_owner){ .refs = 1, .serial = ++serials };
	pthread_mutex_unlock(&setup_lock);
	return o;
}

void page_owner_put(struct page_owner *o)
{
	if (!o)
		return;
	o->ended = true;
	owner_release(o);
}

uint64_t page_owner_bytes(const struct page_owner *o)
{
	return (o->refs - 1) * PAGE;
}
