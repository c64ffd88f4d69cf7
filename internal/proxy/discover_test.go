package proxy

import (
	"fmt"
	"strings"
	"testing"
)

func TestBadEntryStopsReloadButNotStart(t *testing.T) {
	list := t.TempDir() + "/web.json"
	address := freePort(t)
	blocks := func(networks string) string {
		return "pool web { discover {\nnetwork " + networks + "\nfile " + list + "\nreal_server { TCP_CHECK { } }\n} }\n" +
			"site * {\npool web\nlisten " + address + "\n}\n"
	}

	const mistyped = "192.0.2.0/24 198.51.100/24"
	f := start(t, blocks(mistyped))
	f.reload(blocks("192.0.2.0/24 198.51.100.0/24"))

	f.write(blocks(mistyped))
	_, reloadErr := f.api.Reload(t.Context())
	_, upgradeErr := f.api.Upgrade(t.Context())

	for _, err := range []error{reloadErr, upgradeErr} {
		if !strings.Contains(fmt.Sprint(err), `conf:3: network: "198.51.100/24"`) {
			t.Errorf("got %v, want the wrong network", err)
		}
	}
}
