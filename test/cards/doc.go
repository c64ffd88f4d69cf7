// Package cards tests the director on real drivers: igb, vmxnet3, e1000e and multi-queue virtio, whose cards QEMU
// emulates.
//
// A seed draws a host and something that happens to it under traffic (layout.go). Drover must deliver whatever ip_vs
// delivers there, and must use the hooks that a small model predicts (model.go).
//
//	client ---- switch ==== director       "====" are emulated cables, all else is veth
//	  |           |
//	  '------- server                      the replies of DR and TUN go straight to the client
//
// The tests are built with the tag kernel61, and run.sh runs them in a virtual machine.
package cards
