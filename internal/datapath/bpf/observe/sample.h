/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* A sample of the TCP and UDP connections. Their first packets take the full path, which notes what each side has sent
 * and acknowledged. The doctor infers whether clients are served: see docs/design/director.md#the-doctor. */
#pragma once

#include "packet/parse.h"
#include "table/table.h"

#define SAMPLES 2048
#define SAMPLE_INTERVAL 100 /* ms between two samples of a server, */
#define SAMPLE_SHARE 8      /* and this many more for each server, so that all together start under 125 a second */
#define SAMPLE_TIME 8000    /* ms for which a connection is followed, and keeps its row */
#define SAMPLE_PACKETS 128  /* of one side, after which it is followed no further */
#define SAMPLE_DATAGRAMS 8  /* the same for UDP, where only the first question counts */
#define OPENING_SIZE 12     /* bytes that show a protocol and its refusal; HTTP's status ends there */
#define TLS_ALERT 7         /* bytes of the shortest refusal */
#define STAMPS_ROOM 12      /* bytes that timestamps take, which all systems put before SACK blocks */

/* What one side of a connection has sent. Only that side's packets write it. With UDP, the repeats are those of the first
 * datagram. */
struct sender {
	__u32 first;     /* the sequence number of its first byte of data */
	__u32 bytes;     /* of data, without repeats */
	__u32 first_ack; /* the other side's first byte */
	__u32 acked;     /* of the other side's bytes; a FIN counts as one */
	__u32 repeated;  /* the offset of the segment that it has last sent again */
	__u32 sent_at;   /* clock, ms, of its last data */
	__u32 acked_at;  /* when acked last grew */
	__u32 last_at;
	__u32 first_flight;         /* bytes that it had sent when it first acknowledged data */
	__u8 opening[OPENING_SIZE]; /* its first bytes */
	__u16 repeat_size;
	__u8 repeats; /* of that segment, since the last new data */
	__u8 packets;
	__u8 syns;
	__u8 flags;      /* all that its packets had; ACK only from those without SYN and RST */
	__u8 syn_header; /* bytes of its SYN's TCP header */
	__u8 acking;     /* 1: first_ack is set */
	__u8 gap;        /* 1: its last ACK had a SACK block beyond what it acknowledged */
	__u8 greeted;    /* 1: it had acknowledged data before it sent any */
	__u8 resent;     /* segments with data that it had sent before */
	__u8 gaps;       /* how many different ones its ACKs have shown */
	__u32 waited; /* ms from its last data to the first byte that it acknowledged */
};

/* The row of a connection is its entry's index modulo SAMPLES. */
struct sample {
	union addr client;
	union addr vaddr;
	union addr server;
	__be16 cport;
	__be16 vport;
	__be16 sport;
	__u8 family;
	__u8 rip_family;
	__u32 index; /* of its entry; 0: none */
	__u32 generation;
	__u32 began;     /* clock, ms */
	__u8 forwarding; /* FORWARD_* */
	__u8 left;       /* 1: it went on, and was followed no further */
	__u8 protocol;
	__u8 pad;
	struct sender sides[2]; /* the client's, and the server's if its packets pass here */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, SAMPLES);
	__type(key, __u32);
	__type(value, struct sample);
} samples SEC(".maps"); /* programs */

static __always_inline struct sample *sample_at(__u32 index)
{
	__u32 row = index % SAMPLES;

	return bpf_map_lookup_elem(&samples, &row);
}

static __always_inline bool is_sample_due(const struct dest *d, const struct control *k)
{
	return unlikely(READ(k->now) - READ(d->sampled) >= SAMPLE_INTERVAL + READ(k->last_dest) * SAMPLE_SHARE);
}

/* note_data notes a segment with size bytes of data at an offset of the stream. */
static __always_inline void note_data(struct sender *from, __u32 offset, __u32 size, __u32 now)
{
	from->sent_at = now;
	if ((__s32)(offset + size - from->bytes) > 0) {
		from->bytes = offset + size;
		from->repeats = 0;
		return;
	}

	from->resent++;
	from->repeats = offset == from->repeated ? from->repeats + 1 : 1;
	from->repeated = offset;
	from->repeat_size = size < 0xffff ? size : 0xffff;
}

static __always_inline void note_ack(struct sender *from, __u32 ack, __u32 now)
{
	if (!from->acking) {
		from->first_ack = ack;
		from->acking = 1;
	}

	if ((__s32)(ack - from->first_ack - from->acked) > 0) {
		if (!from->acked && from->bytes)
			from->waited = now - from->sent_at;
		if (!from->acked)
			from->first_flight = from->bytes;
		from->acked = ack - from->first_ack;
		from->acked_at = now;
		from->greeted |= !from->bytes && from->acked > 1;
	}
}

/* shows_gap reports whether the options at an offset of the frame begin with a SACK block beyond ack. A block below it
 * reports a duplicate (RFC 2883). */
static __always_inline bool shows_gap(struct context *ctx, __u32 at, __u32 end, __u32 ack)
{
	const __u32 nop_nop_sack = 0x010105;
	__be32 words[2];

	return at + sizeof(words) < end && !read_frame(ctx, at, words, sizeof(words)) && bpf_ntohl(words[0]) >> 8 == nop_nop_sack &&
	       (__s32)(bpf_ntohl(words[1]) - ack) > 0;
}

/* read_opening copies the start of size bytes of data at an offset of the frame. */
static __always_inline void read_opening(struct context *ctx, __u32 at, __s32 size, __u8 *opening)
{
	if (size >= OPENING_SIZE)
		read_frame(ctx, at, opening, OPENING_SIZE);
	else if (size >= TLS_ALERT)
		read_frame(ctx, at, opening, TLS_ALERT);
}

/* is_interim reports whether a server has so far sent an HTTP status of 1xx, such as 100 Continue. */
static __always_inline bool is_interim(const struct sender *from)
{
	return from->opening[0] == 'H' && from->opening[9] == '1' && from->opening[11] != '1'; /* after 101, HTTP ends */
}

/* note_segment adds a TCP packet to its side. */
__noinline int note_segment(struct context *ctx, const struct packet *p, struct sender *from)
{
	__u32 now = now_ms(), header, offset, data_at;
	struct tcphdr tcp;
	__s32 size;
	__u8 flags;

	if (!p || !from || read_frame(ctx, p->transport, &tcp, sizeof(tcp)))
		return 0;

	flags = ((__u8 *)&tcp)[TCP_FLAGS_OFFSET];
	header = tcp.doff * 4;
	data_at = p->transport + header;
	size = p->length + ETH_HLEN - data_at;

	if (flags & TCP_SYN || !from->packets)
		from->first = bpf_ntohl(tcp.seq) + !!(flags & TCP_SYN);

	from->packets++;
	from->last_at = now;
	from->flags |= flags & (TCP_SYN | TCP_RST) ? flags & ~TCP_ACK : flags;

	if (flags & TCP_SYN) {
		from->syns++;
		from->syn_header = header;
	}

	if (flags & TCP_ACK && (from->acking || !(flags & TCP_RST))) {
		__u32 ack = bpf_ntohl(tcp.ack_seq), options = p->transport + sizeof(tcp);
		bool gap = shows_gap(ctx, options, data_at, ack) || shows_gap(ctx, options + STAMPS_ROOM, data_at, ack);

		if (gap && (!from->gap || ack != from->first_ack + from->acked))
			from->gaps++;
		from->gap = gap;
		note_ack(from, ack, now);
	}

	if (flags & TCP_RST)
		return 0;

	offset = flags & TCP_SYN ? 0 : bpf_ntohl(tcp.seq) - from->first; /* with Fast Open, a SYN has data */
	if (size <= 0) {
		if ((__s32)(offset - from->bytes) > 1) /* data was lost on its way here; a FIN counts as one */
			from->bytes = offset;
		return 0;
	}

	if (!offset || (is_interim(from) && offset == from->bytes))
		read_opening(ctx, data_at, size, from->opening);

	note_data(from, offset, size, now);
	return 0;
}

/* note_datagram adds a UDP packet to its side. */
__noinline int note_datagram(struct context *ctx, const struct packet *p, struct sender *from)
{
	__u32 now = now_ms(), opening[OPENING_SIZE / 4] = {};
	const __u32 *first;
	struct udphdr udp;
	__u16 size;

	if (!p || !from || read_frame(ctx, p->transport, &udp, sizeof(udp)))
		return 0;

	size = bpf_ntohs(udp.len) - sizeof(udp); /* of all its fragments */
	read_opening(ctx, p->transport + sizeof(udp), size, (__u8 *)opening);
	first = (const __u32 *)from->opening;

	if (!from->packets) {
		__builtin_memcpy(from->opening, opening, OPENING_SIZE);
		from->repeat_size = size;
		from->bytes = size;
		from->sent_at = now;
	} else if (size == from->repeat_size && first[0] == opening[0] && first[1] == opening[1] && first[2] == opening[2]) {
		from->repeats++;
		from->sent_at = now;
	}

	from->packets++;
	from->last_at = now;
	return 0;
}

/* note_side adds a packet to its side, and reports whether that side may send more in the sample. */
static __always_inline bool note_side(struct context *ctx, const struct packet *p, struct sender *from)
{
	if (p->protocol == IPPROTO_UDP) {
		note_datagram(ctx, p, from);
		return from->packets < SAMPLE_DATAGRAMS;
	}

	note_segment(ctx, p, from);
	return from->packets < SAMPLE_PACKETS;
}

/* note_sample notes a packet of a sampled connection. It returns the connection to the short path when its time or its
 * packets are used up. */
__noinline int note_sample(struct context *ctx, const struct packet *p, __u32 slot_word)
{
	__u32 index = SLOT_INDEX(slot_word), from_server = slot_word >> 31;
	struct sample *s = sample_at(index);
	struct conn *c = conn_at(index);
	struct sender *from;
	__u64 state;

	if (!p || !s || !c)
		return 0;

	state = READ_ACQUIRE(c->state);
	if (!is_sampled(state))
		return 0;

	from = &s->sides[from_server];
	if (s->index == index && s->generation == STATE_GENERATION(state)) {
		/* It notes the last packet too, which may be a late answer. */
		if (note_side(ctx, p, from) && now_ms() - s->began < SAMPLE_TIME)
			return 0;
		s->left = 1;
	}

	__sync_val_compare_and_swap(&c->state, state, state & ~STATE_FLAG_SAMPLED);
	return 0;
}

/* begin_sample uses up a server's turn. It adds a new connection to the sample, if that begins with another machine's
 * SYN or datagram, and its row is free. FTP's control connections pass forward_known twice, so they stay out. */
__noinline int begin_sample(struct context *ctx, const struct packet *p, __u32 index)
{
	struct sample *s = sample_at(index);
	struct conn *c = conn_at(index);
	struct dest *d = c ? dest_at(c->dest) : NULL;
	__u32 now = now_ms();
	__u64 state;
	bool opens;

	if (!p || !s || !c || !d)
		return 0;

	WRITE(d->sampled, now);
	state = READ(c->state);
	opens = p->protocol == IPPROTO_UDP || (p->protocol == IPPROTO_TCP && p->event == EVENT_SYN);
	if (!opens || p->flags & PACKET_QUOTED || state & STATE_FLAG_LOCAL || is_ftp_control(c, state) || is_closed(state) ||
	    (s->index && now - s->began < SAMPLE_TIME))
		return 0;

	WRITE(s->index, 0);
	FENCE(index); /* Go takes a row as whole if it has the same index before and after the copy */
	__builtin_memset(s->sides, 0, sizeof(s->sides));
	s->client = c->client;
	s->vaddr = c->vaddr;
	s->server = d->addr;
	s->cport = c->cport;
	s->vport = c->vport;
	s->sport = server_port(c, d, state);
	s->family = c->family;
	s->rip_family = d->rip_family;
	s->generation = STATE_GENERATION(state);
	s->began = now;
	s->forwarding = STATE_FORWARD(state);
	s->protocol = p->protocol;
	s->left = 0;
	note_side(ctx, p, &s->sides[0]);
	WRITE_RELEASE(s->index, index);
	__sync_val_compare_and_swap(&c->state, state, state | STATE_FLAG_SAMPLED);
	return 0;
}
