/* SPDX-License-Identifier: (GPL-2.0 OR BSD-2-Clause) */
/* One line of an FTP control connection: the port that it announces, and the address in a 227 reply (RFC 959, Section
 * 4.1.2; RFC 2428). The state is in memory, and each step is a global function, so the verifier follows few paths. */
#pragma once

#include "packet/packet.h"

#define FTP_LINE 128 /* bytes; a longer line announces nothing */
#define IN_LINE (FTP_LINE - 1)
#define LIST_BYTES 6 /* h1,h2,h3,h4,p1,p2 */
#define ADDRESS_BYTES 4
#define CODE_SIZE 4  /* "227 " or "227-" */
#define NO_PORT 0x10000
#define EPSV_PORT 0x20000 /* in last: two delimiters came before it, so no later number replaces it */

#define LETTERS(a, b, c, d) ((a) | (b) << 8 | (c) << 16 | (d) << 24)
#define LOWER_CASE 0x20202020

/* The replies that announce a port. */
enum ftp_reply {
	REPLY_OTHER,
	REPLY_PASV, /* 227 */
	REPLY_EPSV, /* 229 */
};

/* The numbers in a line. Offsets count from its start. */
struct ftp_numbers {
	__u64 list;    /* the first list of bytes with commas between them */
	__u32 count;   /* how many of those have been read */
	__u32 address; /* offset of h1 */
	__u32 port;    /* offset of p1 */
	__u32 last;    /* the last number between two delimiters, as in |51210|; up to NO_PORT */
	__u32 value;   /* of the number that is being read */
	__u32 digits;
};

struct ftp_line {
	union {
		__u8 text[FTP_LINE];
		__be32 word[FTP_LINE / 4];
	};
	struct ftp_numbers numbers;
	__u32 size;   /* bytes in text, which may go on after the line */
	__u32 cursor; /* the next byte to read; while an address is written backwards, the last one written */
};

/* end_number notes the number that ends at an offset, before the byte next. */
static __always_inline void end_number(struct ftp_line *l, __u32 at, __u8 next)
{
	struct ftp_numbers *n = &l->numbers;

	if (next > ' ' && at > n->digits && l->text[(at - n->digits - 1) & IN_LINE] == next && !(n->last & EPSV_PORT))
		n->last = n->value | (l->text[(at - n->digits - 2) & IN_LINE] == next ? EPSV_PORT : 0);

	if (n->count < LIST_BYTES) {
		if (!n->count)
			n->address = at - n->digits;
		if (n->count == ADDRESS_BYTES)
			n->port = at - n->digits;
		n->list = n->list << 8 | n->value;
		n->count++;
		if (n->value > 0xff || (n->count < LIST_BYTES && next != ','))
			n->count = 0;
	}

	n->value = n->digits = 0;
}

/* scan_byte reads the byte at the cursor, and returns 0 at the end of the line or of the text. */
__noinline int scan_byte(struct ftp_line *l)
{
	struct ftp_numbers *n;
	__u32 at;
	__u8 byte;

	if (!l || l->cursor >= l->size)
		return 0;

	n = &l->numbers;
	at = l->cursor++;
	byte = l->text[at & IN_LINE];
	if (byte >= '0' && byte <= '9') {
		n->value = n->value * 10 + byte - '0';
		if (n->value > NO_PORT)
			n->value = NO_PORT;
		n->digits++;
	} else if (n->digits) {
		end_number(l, at, byte);
	}

	return byte != '\n';
}

/* scan_line reads the first line of the text, and leaves the cursor after it. */
__noinline int scan_line(struct ftp_line *l)
{
	if (!l)
		return 0;
	l->numbers = (struct ftp_numbers){};
	l->cursor = 0;
#pragma nounroll
	for (__u32 i = 0; i < FTP_LINE; i++) {
		if (!scan_byte(l))
			break;
	}
	return 0;
}

/* reply_code returns the reply whose code begins a server's line. A hyphen after the code says that more lines follow, and
 * those need no code until the last (RFC 959, Section 4.2). */
static __always_inline enum ftp_reply reply_code(const struct ftp_line *l)
{
	__u32 code = l->word[0] & LETTERS(0xff, 0xff, 0xff, 0);
	__u8 mark = l->text[CODE_SIZE - 1];

	if (mark != ' ' && mark != '-')
		return REPLY_OTHER;
	return code == LETTERS('2', '2', '7', 0) ? REPLY_PASV : code == LETTERS('2', '2', '9', 0) ? REPLY_EPSV : REPLY_OTHER;
}

static __always_inline __u32 listed_port(const struct ftp_line *l)
{
	return l->numbers.count == LIST_BYTES ? l->numbers.list & 0xffff : 0;
}

/* replied_port returns the data port in a line of a server's reply, or 0. */
static __always_inline __u32 replied_port(const struct ftp_line *l, enum ftp_reply reply)
{
	return reply == REPLY_PASV ? listed_port(l) : reply == REPLY_EPSV ? l->numbers.last % NO_PORT : 0;
}

/* commanded_port returns the data port in a client's PORT or EPRT command, and 0 for any other line. */
static __always_inline __u32 commanded_port(const struct ftp_line *l)
{
	__u32 command = l->text[CODE_SIZE] == ' ' ? l->word[0] | LOWER_CASE : 0;

	if (command == LETTERS('p', 'o', 'r', 't'))
		return listed_port(l);
	return command == LETTERS('e', 'p', 'r', 't') ? l->numbers.last % NO_PORT : 0;
}

/* listed_address returns h1 to h4. */
static __always_inline __be32 listed_address(const struct ftp_line *l)
{
	return bpf_htonl((__u32)(l->numbers.list >> 16));
}

static __always_inline void prepend(struct ftp_line *l, __u8 byte)
{
	l->text[--l->cursor & IN_LINE] = byte;
}

/* prepend_number writes a number below 256 and a comma before the cursor. */
__noinline int prepend_number(struct ftp_line *l, __u32 n)
{
	if (!l)
		return 0;
	prepend(l, ',');
	prepend(l, '0' + n % 10);
	if (n >= 10)
		prepend(l, '0' + n / 10 % 10);
	if (n >= 100)
		prepend(l, '0' + n / 100);
	return 0;
}

/* prepend_space writes a space before the cursor, and returns 0 instead once the cursor has reached an offset. */
__noinline int prepend_space(struct ftp_line *l, __u32 until)
{
	if (!l || l->cursor <= until)
		return 0;
	prepend(l, ' ');
	return 1;
}

/* put_address replaces the address in a line of a 227 reply, and keeps the line's length and code: a longer address takes
 * the end of the free text before it, and a shorter one leaves spaces there. Leading zeros would be octal to some clients.
 * It returns false, with the text spoilt, if there is no room. */
__noinline int put_address(struct ftp_line *l, __be32 address)
{
	__u32 was, start;
	__u8 bracket;

	if (!l)
		return false;
	was = l->numbers.address;
	start = reply_code(l) ? CODE_SIZE : 0; /* of the free text */
	bracket = was > start ? l->text[(was - 1) & IN_LINE] : ' ';
	l->cursor = l->numbers.port;
	for (__u32 i = 0; i < ADDRESS_BYTES; i++)
		prepend_number(l, bpf_ntohl(address) >> 8 * i & 0xff);
	if (l->cursor == was)
		return true;
	if ((__s32)l->cursor <= (__s32)start)
		return false;
	prepend(l, bracket);
	prepend_space(l, start);
#pragma nounroll
	for (__u32 i = 0; i < FTP_LINE; i++) {
		if (!prepend_space(l, was > start ? was - 1 : start))
			break;
	}
	return true;
}
