package discovery

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Status returns what each block has found.
func (f *Follower) Status() (lists []status.Discovery) {
	f.eachBlock(func(b *block) {
		d := status.Discovery{
			Name:     b.settings.Name,
			Source:   b.settings.Source.Kind,
			Servers:  b.list.Servers,
			Fallback: b.list.Fallback,
		}

		d.Sampled = b.latest.Sampled
		if err := cmp.Or(b.latest.Err, b.saveErr); err != nil && !b.since.IsZero() {
			d.Error = printable(err.Error())
			d.Since = b.since
		}

		for _, line := range b.latest.Skipped[:min(len(b.latest.Skipped), MaxSkipped)] {
			d.Skipped = append(d.Skipped, printable(line))
		}

		d.MoreSkipped = len(b.latest.Skipped) - len(d.Skipped)
		lists = append(lists, d)
	})

	return lists
}

// Matches reports whether an operator's text names a server: by its address, with or without the port, or by its name.
func Matches(text string, s *Server) bool {
	address, _ := netip.ParseAddr(strings.Trim(text, "[]"))
	endpoint, _ := netip.ParseAddrPort(text)
	return strings.EqualFold(text, s.By) || address == s.Address || endpoint == s.Endpoint()
}

// ErrListed explains why Release has found nothing.
var ErrListed = errors.New("the registry lists it: remove it there")

// Release removes the held and leaving servers of sources that match text, or all of the block of
// that name. It returns the lists that had such servers, each with those alone. If there are none,
// listed reports whether a source lists a match.
func (f *Follower) Release(text string) (done []status.Discovery, listed bool) {
	var events []status.Event
	f.eachBlock(func(b *block) {
		if b.settings.Source.Kind == "" {
			return
		}

		d := status.Discovery{Name: b.settings.Name, Source: b.settings.Source.Kind}
		kept := slices.DeleteFunc(slices.Clone(b.list.Servers), func(s Server) bool {
			if text != d.Name && !Matches(text, &s) {
				return false
			} else if s.Held.IsZero() && !leaves(s) {
				listed = true
				return false
			}

			d.Servers = append(d.Servers, s)
			return true
		})

		if len(d.Servers) > 0 {
			done = append(done, d)
			events = append(events, changes(d.Name, b.list.Servers, kept)...)
			b.list.Servers = kept
			b.due = true
		}
	})

	signal(f.wake)
	for _, e := range events {
		f.options.Emit(e)
	}

	return done, listed
}
