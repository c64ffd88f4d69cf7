package trust

import (
	"errors"
	"os"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestRotationFailsNoRequest(t *testing.T) {
	old, fresh := NewKey(), NewKey()
	server := KeyFile{t.TempDir() + "/key", Director}
	asker := KeyFile{t.TempDir() + "/key", Director}
	must.NoError(t, errors.Join(old.write(server.Path), old.write(asker.Path)))

	address := serve(t, server, says("true"))
	member := NewClient(asker, Director, address, 100)
	removed := NewClient(old, Director, address, 100)
	defer member.Close()
	defer removed.Close()

	ask := func(c *Client) error { return c.Call(t.Context(), "/", nil, new(bool)) }
	must.NoError(t, errors.Join(ask(member), ask(removed)))

	for _, step := range []func(string) error{
		func(path string) error { return errors.Join(fresh.write(path+".next"), old.write(path+".retiring")) },
		fresh.write,
		func(path string) error { return errors.Join(os.Remove(path+".next"), os.Remove(path+".retiring")) },
	} {
		must.NoError(t, errors.Join(step(server.Path), ask(member), step(asker.Path), ask(member)))
	}

	for _, connection := range []string{"its open connection", "a new one"} {
		if ask(removed) == nil {
			t.Errorf("the old key works on %s", connection)
		}
	}
}
