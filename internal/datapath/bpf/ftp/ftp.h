/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* The stage for FTP through NAT (docs/design/translation.md#ftp). It reads a control connection's packet, or gives an expected
 * SYN its entry. Then the packet goes on as any other of a known connection.
 *
 * It keeps nothing about a control connection, and changes no length. So a retransmission gets the same changes, also
 * on another director. */
#pragma once

#include "ftp/ftp_data.h"
#include "ftp/ftp_line.h"
#include "admit/service.h"

#define MAX_LINES 64 /* that are read in one packet */

struct ftp_work {
	struct segment header;
	struct ftp_line line;
	struct related related;
	__u32 at;      /* offset in the frame of the next line */
	__u32 end;     /* offset of the packet's end */
	__u32 port;    /* the last that the packet announces; 0: none */
	__be32 server; /* the address to replace in a 227 reply; 0: none */
	__be32 vip;
	bool reply;
	bool mid_line; /* the line at w->at is the rest of a long one */
	__u8 unended;  /* enum ftp_reply: the reply of several lines that the line at w->at belongs to */
};

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct ftp_work);
} ftp_works SEC(".maps"); /* programs */

static __always_inline __u32 sum_of_line(struct ftp_line *l)
{
	return bpf_csum_diff(NULL, 0, l->word, sizeof(l->word), 0);
}

/* line_size returns l->size, which is 1 to FTP_LINE, in a form whose bounds the verifier sees. */
static __always_inline __u32 line_size(struct ftp_line *l)
{
	return ((READ(l->size) - 1) & IN_LINE) + 1;
}

/* show_vip writes the VIP into the 227 reply at an offset. At an odd one, its bytes count the other way round in the
 * checksum. */
static __always_inline void show_vip(struct context *ctx, struct ftp_work *w, __u32 at)
{
	struct ftp_line *l = &w->line;
	__u32 before = sum_of_line(l);

	if (put_address(l, w->vip) && !write_frame(ctx, at, l->text, line_size(l)))
		w->header.gain += replaced32(before, sum_of_line(l)) << (at & 1) * 8;
}

/* follow_reply returns the reply that a server's line belongs to. */
static __always_inline enum ftp_reply follow_reply(struct ftp_work *w)
{
	enum ftp_reply code = reply_code(&w->line);

	if (!code)
		return w->unended;
	w->unended = w->line.text[CODE_SIZE - 1] == '-' ? code : REPLY_OTHER;
	return code;
}

/* follow_line handles the line at w->at, and returns 0 if there is none. */
__noinline int follow_line(struct context *ctx, struct ftp_work *w)
{
	enum ftp_reply reply;
	struct ftp_line *l;
	bool is_rest;
	__u32 at, port;

	if (!w || w->at >= w->end)
		return 0;

	l = &w->line;
	at = w->at;
	WRITE(l->size, w->end - at < FTP_LINE ? w->end - at : FTP_LINE);

	if (read_frame(ctx, at, l->text, line_size(l)))
		return 0;

	scan_line(l);
	w->at += l->cursor;
	is_rest = w->mid_line;
	w->mid_line = l->text[(l->cursor - 1) & IN_LINE] != '\n';

	if (is_rest)
		return 1;

	reply = w->reply ? follow_reply(w) : REPLY_OTHER;
	port = w->reply ? replied_port(l, reply) : commanded_port(l);
	if (port < FIRST_FREE_PORT)
		return 1;

	w->port = port;
	if (w->server && reply == REPLY_PASV && listed_address(l) == w->server)
		show_vip(ctx, w, at);

	return 1;
}

/* follow_control reads a control connection's packet, and returns the data port that it announces, or 0. */
static __always_inline __u32 follow_control(struct context *ctx, const struct packet *p, struct ftp_work *w,
					    const struct conn *c, bool reply)
{
	struct dest *d = dest_at(c->dest);

	if (!d || d->flags & DEST_LOCAL || !read_segment(ctx, p, &w->header))
		return 0;
	w->at = p->transport + w->header.size;
	w->end = w->at + w->header.payload;
	w->port = 0;
	w->server = reply && c->family == FAMILY_V4 ? d->addr.word[3] : 0;
	w->vip = c->vaddr.word[3];
	w->reply = reply;
	w->mid_line = false;
	w->unended = REPLY_OTHER;
#pragma nounroll
	for (__u32 i = 0; i < MAX_LINES; i++) {
		if (!follow_line(ctx, w))
			break;
	}
	if (w->header.gain)
		write_segment(ctx, p, &w->header);
	return w->port;
}

/* help_ftp handles a packet for the entry in s->slot: a control connection, or the expectation of a SYN. */
static __always_inline int help_ftp(struct context *ctx, struct scratch *s)
{
	__u32 zero = 0, index = SLOT_INDEX(s->slot);
	struct controller *control = bpf_map_lookup_elem(&controllers, &index);
	struct ftp_work *w = bpf_map_lookup_elem(&ftp_works, &zero);
	bool reply = s->slot & SLOT_REVERSE;
	struct packet *p = &s->packet;
	struct conn *c = conn_at(index);

	if (!w || !c || !control)
		return finish(OUTCOME_DROP_INTERNAL, XDP_DROP);

	if (p->flags & PACKET_OPENS) {
		relate(&w->related, c, c->cport ?: p->sport, c->vport ?: p->sport);
		w->related.control = *control;
		expire(index);
	} else {
		__u16 announced = follow_control(ctx, p, w, c, reply);
		__be16 port = bpf_htons(announced);

		p->splice |= SPLICE_FTP_READ;
		if (!port)
			return tail_call(ctx, STAGE_KNOWN);
		relate(&w->related, c, reply ? 0 : port, reply ? port : 0);
		w->related.control = (struct controller){ index, STATE_GENERATION(READ(c->state)) };
	}

	/* The sender of an announcement repeats it, so these drops only delay the transfer. */
	if (!free_tuple(&w->related, now_ms()))
		return finish(OUTCOME_DROP_CONTENDED, XDP_DROP);
	if (!begin_related(&w->related, now_ms()))
		return finish(OUTCOME_DROP_TABLE_FULL, XDP_DROP);

	return tail_call(ctx, STAGE_KNOWN);
}
