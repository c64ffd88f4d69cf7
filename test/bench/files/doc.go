// Package files measures file sync beside lsyncd, over the same sshd:
//
//	go test -tags bench -v -timeout 30m ./test/bench/files
package files
