package proxy

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/discovery/kubernetes"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/test/must"
)

// fillFiles sets each field that holds a file's name to its own place in the model, and returns those.
func fillFiles(v reflect.Value, place string) (files []string) {
	switch {
	case !v.CanSet(), v.Type() == reflect.TypeFor[syntax.Position](), strings.HasSuffix(place, "/Sorry"), strings.HasSuffix(place, "/HTTP"):
	case v.Kind() == reflect.String && (strings.HasSuffix(place, "File") || strings.HasSuffix(place, "Page")):
		v.SetString(place)
		return []string{place}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return fillFiles(v.Elem(), place)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return fillFiles(v.Index(0), place)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			files = append(files, fillFiles(v.Field(i), place+"/"+v.Type().Field(i).Name)...)
		}
	}

	return files
}

func TestHelperKnowsEveryFileOfTheModel(t *testing.T) {
	var c model.Config
	files := fillFiles(reflect.ValueOf(&c).Elem(), "")
	expect(t, "the peers' key without peers", namedBy(&c).files[c.Peers.KeyFile], privsep.Rights(0))
	must.Get(0, c.Peers.Listen.UnmarshalText([]byte("192.0.2.1:7000")))

	n := namedBy(&c)
	for _, file := range append(files, kubernetes.Account+"/token") {
		expect(t, file, n.files[file], privsep.Read|privsep.Look)
	}
}

func TestHelperServesOnlyItsConfiguration(t *testing.T) {
	h := &helper{helperOptions: helperOptions{socket: "/run/sock", state: "state"}}
	h.next = namedBy(&model.Config{
		AccessLog: model.AccessLog{Path: "/log"},
		Sites:     []model.Site{{Default: model.Actions{Files: &model.Files{Root: "/www", Index: []string{".index"}, Fallback: "/.app/a"}}}},
	})

	const all = privsep.Read | privsep.Write | privsep.Delete
	for path, want := range map[string]privsep.Rights{
		"/log": privsep.Append | privsep.Look, "/www": privsep.Look, "/www/a": 0, "": 0, "/run/sock": privsep.Delete, "state": privsep.Delete,
		"state/overrides.json": all, "state/overrides.json.unread": all, "state/certificates/a.json": all, "state/found/lists/a.json": all,
		"state/certificates": privsep.Mkdir, must.Get(os.Getwd()) + "/state": privsep.Look, must.Get(os.Getwd()) + "/state/certificates": privsep.Look,
		"state/audit.jsonl": 0, "state/conf": 0, "state/certificates/..": 0, "state/certificates/../conf": 0, "state/certificates/a/b": 0,
	} {
		expect(t, path, h.rights(path), want)
	}

	for name, want := range map[string]bool{"./a": true, "./.well-known/a": true, "./b/.index": true, "./.app/a": true, "./.git/a": false, "../a": false} {
		expect(t, name, h.below("/www", name)&privsep.Read != 0, want)
	}

	expect(t, "another folder", h.below("/", "a")&privsep.Read != 0, false)
	h.socket = t.TempDir()

	for _, want := range []bool{true, true, false} {
		must.Get(h.commit(t.Context(), privsep.None{}, nil))
		h.next = named{}
		expect(t, "after a reload", h.below("/www", "a")&privsep.Read != 0, want)
	}
}

func TestConfigurationArrivesWhole(t *testing.T) {
	const file = "proxyconf/testdata/all.conf"
	h := must.Get(testHelper.Start(HelperSettings[string]{source: file}))
	defer h.Close()

	want, _, _ := proxyconf.Load(file, syntax.Options{})
	expect(t, "equal", reflect.DeepEqual(must.Get(loadConfig.Call(t.Context(), h, privsep.None{})).Config, want), true)
	_, err := bindPort.Call(t.Context(), h, binding{Address: freePort(t)}, "")
	expect(t, "a port that it doesn't name", err.Error(), privsep.ErrNotNamed.Error())
	expect(t, "a process that is no successor", must.Get(reapSuccessor.Call(t.Context(), h, reaping{PID: h.PID(), Kill: true})), "")
}

func TestWritable(t *testing.T) {
	folder := t.TempDir()
	expect(t, "a file in our folder", writable(folder+"/a/b"), folder)
	must.Get(0, os.Chmod(folder, 0o700|os.ModeSticky))
	expect(t, "a sticky folder", writable(folder+"/a") != folder, true)
	expect(t, "no file", writable(""), "")
}
