// Package datapath loads the director's BPF programs, and reads and changes their maps. The C is in the folder bpf.
//
// [Load], [Upgrade] and [Unload] manage the programs, which are pinned and run without a process. [Reconcile] keeps
// them attached as the host changes. [Open] returns the [Table] of services, servers and connections, in which each
// change is a transaction. See docs/design/maps.md.
package datapath
