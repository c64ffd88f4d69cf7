// Package sync measures what connection sync costs, with the load of the capacity plan in
// docs/guide/bgp.md. Real directors get generated frames, so that clients and servers take no CPU
// time.
//
// It is built with the tag bench: run make bench-sync.
package sync

//go:generate go tool bpf2go -cc clang-19 -strip llvm-strip-19 -target bpfel -go-package sync -tags bench -cflags "-O2 -g -mcpu=v3 -Wall -Wextra -Werror -I ../../../internal/datapath/bpf/headers -I/usr/include/x86_64-linux-gnu" clients bpf/clients.bpf.c
