package announce

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

// A fakeKernel records the calls made to it.
type fakeKernel struct {
	mu     sync.Mutex
	begin  time.Time
	notes  []string
	has    map[string]bool
	shut   string
	signal chan struct{}
	lost   bool   // since the last TakeChanges
	fails  string // calls that contain this text fail
}

func (k *fakeKernel) note(format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	at := fmt.Sprintf("%.1f ", time.Since(k.begin).Seconds())
	if k.fails != "" && strings.Contains(text, k.fails) {
		k.notes = append(k.notes, at+text+": failed")
		return errors.New(text + ": no such device")
	}

	k.notes = append(k.notes, at+text)
	return nil
}

// each applies f to the elements of a batch.
func each[T any](k *fakeKernel, all []T, f func(T) Result) (results []Result) {
	k.mu.Lock()
	defer k.mu.Unlock()

	for _, x := range all {
		results = append(results, f(x))
	}

	return results
}

// put adds something, unless it is there.
func (k *fakeKernel) put(name, format string, args ...any) Result {
	if k.has[name] {
		return Result{}
	}
	err := k.note(format, args...)
	k.has[name] = err == nil
	return Result{Changed: err == nil, Err: err}
}

func (k *fakeKernel) take(name, format string, args ...any) Result {
	err := k.note(format, args...)
	had := k.has[name]
	k.has[name] = had && err != nil
	return Result{Changed: had && err == nil, Err: err}
}

// lose removes everything, as ifdown does.
func (k *fakeKernel) lose() {
	k.mu.Lock()
	clear(k.has)
	k.lost = true
	k.mu.Unlock()
	k.signal <- struct{}{}
}

func (k *fakeKernel) fail(text string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.fails = text
}

func (k *fakeKernel) Watch() (<-chan struct{}, error) { return k.signal, nil }
func (k *fakeKernel) Close()                          {}

func (k *fakeKernel) TakeChanges() (lost bool) {
	k.mu.Lock()
	defer k.mu.Unlock()

	lost = k.lost
	k.lost = false
	return lost
}

func (k *fakeKernel) Sweep([]Lease, []VMAC) (map[netip.Addr]time.Duration, error) { return nil, nil }

func (k *fakeKernel) Add(all []Lease) []Result {
	return each(k, all, func(a Lease) Result { return k.put(a.Prefix.String(), "add %s", a.Prefix) })
}

func (*fakeKernel) IsDown(string) bool { return false }

// Renew records the renewal of each address that exists.
func (k *fakeKernel) Renew(all []Lease) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	for _, a := range all {
		if k.has[a.Prefix.String()] {
			_ = k.note("renew %s for %v", a.Prefix, a.Lifetime)
		}
	}

	return nil
}

func (k *fakeKernel) Delete(all []Address) []Result {
	return each(k, all, func(a Address) Result { return k.take(a.Prefix.String(), "delete %s", a.Prefix) })
}

func (k *fakeKernel) SetFilter(b *Filter) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	var all []string
	for _, a := range b.Addresses {
		all = append(all, a.Prefix.String())
	}

	text := strings.Join(slices.Compact(all), " ")
	if text == k.shut {
		return nil
	}

	k.shut = text
	return k.note("shut %q", text)
}

func (k *fakeKernel) LacksFilter() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.shut == ""
}

func (k *fakeKernel) SetVMACs(remove, add []VMAC) (removed, added []Result) {
	return each(k, remove, func(v VMAC) Result { return k.take(v.Name, "%s false", v.Name) }),
		each(k, add, func(v VMAC) Result { return k.put(v.Name, "%s true", v.Name) })
}

func (k *fakeKernel) SetRoutes(remove, add []Route) (removed, added []Result) {
	return each(k, remove, func(r Route) Result { return k.take(r.key(), "route false %v%s", r.Args, r.Protocol) }),
		each(k, add, func(r Route) Result { return k.put(r.key(), "route true %v", r.Args) })
}

func (k *fakeKernel) Announce(a Address) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.note("announce %s", a.Prefix)
}
