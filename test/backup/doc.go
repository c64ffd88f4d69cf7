// Package backup tests drover backup from end to end: the real binary, with tar, MariaDB and sshd,
// in a network namespace of its own.
package backup
