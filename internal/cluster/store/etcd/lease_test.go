package etcd

import "testing"

// Voters of all versions must read the same owner from an ID.
func TestLeaseIDNamesItsOwner(t *testing.T) {
	const owner, checksum = "123456789", 0xcbf43926
	id := NewLeaseID(owner)
	if id>>40 != checksum>>9 || !OwnsLease(owner, id) || OwnsLease("other", id) || id == NewLeaseID(owner) {
		t.Errorf("got the ID %x", id)
	}
}
