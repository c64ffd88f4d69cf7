package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Files in the part's state folder.
const (
	keyFile   = "id_ed25519"
	hostsFile = "known_hosts"
)

// A Card is what a server gives to the others so that they can trust it. It holds no secret.
type Card struct {
	Server   string             `json:"server"`
	Key      remote.PublicKey   `json:"key,omitzero"`
	HostKeys []remote.PublicKey `json:"host_keys"`
	Made     string             `json:"made,omitempty"` // the path of the private key, if that is new
}

// Trusted says whether a server added another server's SSH key to authorized_keys, and whether it pinned its host keys.
type Trusted struct {
	Server         string `json:"server"`
	AuthorizedKeys string `json:"authorized_keys"`
	Authorized     bool   `json:"authorized"` // false: the line was there already
	Pinned         bool   `json:"pinned"`     // false: the host keys were known already
}

func (p *part) card(c Config) (Card, error) {
	p.keys.Lock()
	defer p.keys.Unlock()

	hostKeys, err := remote.ReadHostKeys(c.HostKey)
	if errors.Is(err, remote.ErrNoHostKey) {
		return Card{}, fmt.Errorf("%w: install openssh-server, or set host_key in the block files", err)
	}
	if err != nil {
		return Card{}, fmt.Errorf("%w: run ssh-keygen -A, or set host_key in the block files", err)
	}

	path := filepath.Join(p.host.State, keyFile)
	key, made, err := remote.EnsureKey(path)
	if err != nil {
		return Card{}, err
	}

	card := Card{Server: c.Name, Key: key.Public(), HostKeys: hostKeys}
	if made {
		card.Made = path
	}

	return card, nil
}

func checkCards(c Config, cards []Card) error {
	owners := map[string]string{}
	for _, card := range cards {
		if _, err := findServer(c.Servers, card.Server); err != nil {
			return err
		}

		if card.Key.IsZero() || len(card.HostKeys) == 0 || slices.ContainsFunc(card.HostKeys, remote.PublicKey.IsZero) {
			return fmt.Errorf("%s: expected the output of drover files key", card.Server)
		}

		if other := owners[card.Key.String()]; other != "" && other != card.Server {
			return fmt.Errorf("%s and %s have the same key: on the one that is a clone, remove files/%s from the agent's state folder",
				other, card.Server, keyFile)
		}

		owners[card.Key.String()] = card.Server
	}

	return nil
}

// trust adds the other servers' keys to authorized_keys, restricted to drover files serve, and pins their host keys.
func (p *part) trust(c Config, cards []Card) ([]Trusted, error) {
	p.keys.Lock()
	defer p.keys.Unlock()

	if err := checkCards(c, cards); err != nil {
		return nil, control.Refuse(http.StatusBadRequest, err.Error())
	}

	program, errProgram := os.Executable()
	folder, errFolder := filepath.Abs(p.host.State)

	me, errUser := user.Current()
	err := cmp.Or(errProgram, errFolder, errUser)
	if err != nil {
		return nil, err
	}

	all := []Trusted{}
	for _, card := range slices.DeleteFunc(cards, func(card Card) bool { return card.Server == c.Name }) {
		t := Trusted{
			Server:         card.Server,
			AuthorizedKeys: cmp.Or(c.AuthorizedKeys, filepath.Join(me.HomeDir, ".ssh", "authorized_keys")),
		}

		command := []string{program, "files", "serve", folder, card.Server}
		if t.Authorized, err = remote.Authorize(t.AuthorizedKeys, "drover-files:"+card.Server, card.Key, command); err != nil {
			return nil, err
		}

		if t.Pinned, err = remote.Pin(filepath.Join(folder, hostsFile), card.Server, card.HostKeys); err != nil {
			return nil, err
		}

		all = append(all, t)
	}

	_, trees, _ := p.running()
	for _, t := range trees {
		for _, l := range t.links {
			l.retry()
		}
	}

	return all, nil
}

// check tries to log in to each peer, and returns an Outcome for each.
func (t *tree) check(ctx context.Context, _ Order, _ *progress.Meter) (any, error) {
	var outcomes []Outcome
	for _, l := range t.links {
		c, err := l.dialNow(ctx)
		if err == nil {
			c.Close()
			signal(l.redial)
		}
		outcomes = append(outcomes, l.outcome(err))
	}

	return outcomes, nil
}
