// Package packages tries the packages as an administrator uses them: on Debian 12 and 13, with systemd as the first
// process, beside Debian's keepalived and ipvsadm. Its tests need the build tag packages: `make test-packages`.
package packages
