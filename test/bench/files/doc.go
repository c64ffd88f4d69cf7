// Package files measures file sync beside lsyncd, over the same sshd:
//
//	go test -tags bench -v -timeout 30m ./test/bench/files
//
// lsyncd needs minutes for a round. DROVER_BENCH picks its settings and its last case (one, many or delete):
// "many: lsyncd, delay=1".
// With TMPDIR=/dev/shm, the three servers don't compete for one disk.
package files
