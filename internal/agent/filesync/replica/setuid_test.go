package replica

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func refusals(names ...disk.Text) (all []Failure) {
	for _, name := range names {
		all = append(all, Failure{name, ErrSetuid.Error()})
	}
	return all
}

func TestSetuidNeedsTheReceiversConsent(t *testing.T) {
	need.Root(t) // to give files to another user

	for _, kind := range []string{oneWay, merging, shared} {
		t.Run(kind, func(t *testing.T) {
			a, b := pair(t, kind, "echo 1 >later; chown 7:8 later")
			a.run(`chmod u+s later; ln later link; echo 2 >page; mkdir -m 2775 folder x.tmp
				for name in group y.tmp x.tmp/f; do install -o 7 -g 8 -m 2755 page $name; done; install -o 8 -g 7 -m 4755 page other`)
			if diff := cmp.Diff([]string{"group", "later", "link", "other"}, a.rules.Refused()); diff != "" {
				t.Error(diff)
			}
			a.sync(b, refusals("group", "later", "link", "other")...)
			b.shell(`test -f page -a -g folder -a -z "$(find .. -type f -perm /6000)"`)

			b.rules.AllowSetuid = []uint32{7}
			b.rules.AllowSetgid = []uint32{8}
			a.queue = a.rules.Refused() // a sender tries them again
			a.sync(b, refusals("other")...)
			b.shell("test -u later -a -u link -a -g group")
			b.sync(a)
			a.run("rm other link later; chgrp 9 group; chmod g+s group")
			a.sync(b, refusals("group")...)
			b.shell("test $(stat -c %g group) = 8 -a $(stat -c %a ../work/trash) = 700") // nobody can run what is in the trash
		})
	}
}

func TestCapabilitiesDoNotArrive(t *testing.T) {
	from := server(t, "web1", "echo 1 >program")
	to := server(t, "web2", "")
	d := fetch(t, from, to)
	netRaw := "%01%00%00%02%00%20" + strings.Repeat("%00", 14)
	d.offers[1].Xattrs = disk.Text("security.capability=" + netRaw + "&trusted.x=1")
	commit(t, d)

	for _, name := range []string{"security.capability", "trusted.x"} {
		if _, err := unix.Getxattr(to.rules.Path+"/program", name, nil); err != unix.ENODATA {
			t.Errorf("%s: got %v, want %v", name, err, unix.ENODATA)
		}
	}
}

func TestLinksLeadNowhere(t *testing.T) {
	need.Root(t) // to give files to another user

	r := server(t, "web2", "mkdir ../outside; install -m 600 /dev/null ../outside/f; ln -s ../outside door; ln -s ../outside/f link; ln -s ../outside dir")
	shell(t, r.rules.Path, "stat -c '%a %u %h %s %y' ../outside ../outside/* >../before")
	outside, err := disk.Open(r.rules.Path + "/../outside")
	must.NoError(t, err)
	defer outside.Close()

	file, _, err := outside.Read(t.Context(), "f", disk.Entry{}, disk.Stamp{})
	must.NoError(t, err)
	open := file
	open.Mode = 0o666

	d, err := r.Expect(origin, []Offer{
		{Path: "hard", Link: "door/f", Record: Record{Entry: file}},
		{Path: "door/f", Record: Record{Entry: open}},
		{Path: "door/f"},
		{Path: "link", Record: Record{Entry: disk.Entry{Kind: disk.Symlink, Data: "../outside/f", Mode: 0o777, UID: 7}}},
		{Path: "dir", Record: Record{Entry: disk.Entry{Kind: disk.Folder, Mode: 0o777}}},
	})
	must.NoError(t, err)
	commit(t, d, Failure{"hard", disk.ErrContent.Error()}, Failure{"door/f", disk.ErrContent.Error()})
	shell(t, r.rules.Path, "stat -c '%a %u %h %s %y' ../outside ../outside/* | diff - ../before")
}
