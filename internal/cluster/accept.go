package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// accept verifies a version from anywhere, and stores it if it is newer than the one on disk. It returns the newest
// version, and how raw relates to the one that was on disk. An empty raw is a document that does not exist.
func (s *Session) accept(name string, raw []byte) (signed.Version, signed.Order, error) {
	if known, err := s.stored(name); err != nil || bytes.Equal(raw, known.Raw) {
		return known, signed.Same, err
	}

	unlock, err := lockFolder(s.folder)
	if err != nil {
		return signed.Version{}, signed.Same, err
	}
	defer unlock()

	known, err := s.stored(name)
	if err != nil || bytes.Equal(raw, known.Raw) {
		return known, signed.Same, err
	}

	if len(raw) == 0 {
		return known, signed.Older, nil
	}

	v, err := signed.Parse(raw)
	if errors.Is(err, signed.ErrNewerFormat) {
		return known, signed.Same, err
	} else if err != nil || v.Name != name || v.Cluster != s.self.Cluster {
		return known, signed.Same, ErrForged
	}

	order := v.Compare(known)
	if order == signed.Older { // its signer may have left since
		return known, order, nil
	}

	now, err := s.reload()
	if err != nil {
		return known, order, err
	}

	var revoked []string
	if name == rosterName {
		revoked, err = now.verifyRoster(v)
	} else if !now.roster.authorizes(v) {
		err = ErrForged
	}
	if err != nil {
		return known, order, err
	}

	if order != signed.Forked {
		if err := atomicfile.Write(documentFile(s.folder, name), raw, 0o600); err != nil {
			return known, order, err
		}
		known = v
	}
	defer s.notify()
	defer s.current()

	// A revocation counts on either side of a fork.
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(revoked, now.roster.Revoked))))
	if name == rosterName && len(all) != bytes.Count(now.revoked, []byte("\n")) {
		err = writeRevoked(s.folder, all)
	}

	if order == signed.Forked {
		return known, order, errors.Join(ErrForked, err)
	}

	return known, order, err
}

// verifyRoster checks a roster against the trusted one, and returns the IDs that it revokes.
func (now *view) verifyRoster(v signed.Version) ([]string, error) {
	var r Roster
	if signed.VerifyRoster(v, now.version.Succession, now.roster.Revoked) != nil || json.Unmarshal(v.Payload, &r) != nil ||
		!r.directors().Equal(v.Succession.Directors()) {
		return nil, ErrForged
	}
	return r.Revoked, nil
}
