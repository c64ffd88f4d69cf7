package blocks

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// filled returns blocks that each repeat one of the letters.
func filled(letters string) (text string) {
	for _, letter := range letters {
		text += strings.Repeat(string(letter), blockSize)
	}
	return text
}

func read(t *testing.T, folder string) map[string]string {
	all := map[string]string{}
	must.NoError(t, fs.WalkDir(os.DirFS(folder), ".", func(path string, d fs.DirEntry, err error) error {
		data, _ := os.ReadFile(filepath.Join(folder, path)) // a folder has none
		all[path] = fmt.Sprint(d.IsDir(), string(data))
		return err
	}))

	return all
}

func TestChain(t *testing.T) {
	long := strings.Repeat(filled("x"), 257) // more than one run
	var base *Hashes
	restored := ""
	for i, step := range []struct {
		files   map[string]string // a name that ends with a slash is a folder
		members string
	}{
		{map[string]string{"a@002d": filled("abcd"), "db/gone": "1", "db/short": filled("a") + "tail", "empty": ""}, "a@002d db/ db/gone db/short empty"},
		{
			map[string]string{"a@002d": filled("aXYde"), "db/short": filled("a"), "empty": "", "new/": ""},
			"a@002d@16384 a@002d@65536 a@002d@81920 db/ db/short@16384 empty@0 new/",
		},
		{map[string]string{"a@002d": "", "empty": long}, "a@002d@0 empty@0 empty@4194304 empty@4210688"},
		{map[string]string{"empty": long[:len(long)-1] + "y"}, "empty@4194304 empty@4210688"},
	} {
		folder := t.TempDir()
		next := filepath.Join(t.TempDir(), "data")

		for name, text := range step.files {
			must.NoError(t, os.MkdirAll(filepath.Dir(folder+"/"+name), 0o700))
			if !strings.HasSuffix(name, "/") {
				must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
			}
		}

		var packed bytes.Buffer
		var err error
		base, err = Pack(t.Context(), &packed, folder, base)
		must.NoError(t, err)

		var members []string
		in := tar.NewReader(bytes.NewReader(packed.Bytes()))
		for h, err := in.Next(); err == nil; h, err = in.Next() {
			members = append(members, h.Name)
		}

		if diff := cmp.Diff(step.members, strings.Join(members, " ")); diff != "" {
			t.Errorf("the members of archive %d (-want +got):\n%s", i, diff)
		}

		must.NoError(t, Unpack(&packed, next, restored))
		restored = next
		if !cmp.Equal(read(t, folder), read(t, restored)) {
			t.Fatalf("archive %d unpacks to other files", i)
		}
	}
}

func TestBadMembers(t *testing.T) {
	for _, h := range []tar.Header{{Name: "../out@0"}, {Name: "..@0"}, {Name: "plain"}, {Name: "7"}, {Name: "a@-1"}, {Name: "a@0", Typeflag: tar.TypeSymlink, Linkname: "b"}} {
		var packed bytes.Buffer
		out := tar.NewWriter(&packed)
		must.NoError(t, out.WriteHeader(&h))
		must.NoError(t, out.Close())

		err := Unpack(&packed, filepath.Join(t.TempDir(), "new"), t.TempDir())
		if err == nil || !strings.Contains(err.Error(), "expected") {
			t.Errorf("%s: got %v", h.Name, err)
		}
	}
}
