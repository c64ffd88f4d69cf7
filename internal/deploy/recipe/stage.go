package recipe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// A staging turns the owner's folder into a release, on the origin of the app's releases.
type staging struct {
	app
	number int
	commit string       // that the owner's folder is from, or empty
	absent site.Machine // gets the release when it returns; may be zero
	upload string       // the folder in which the release is put together
}

func newStaging(a app, number int, commit string, absent site.Machine) staging {
	return staging{a, number, commit, absent, a.ReleaseTree().Path + ".upload"}
}

// task returns the task that uploads a folder, and brings the release to all servers.
func (s staging) task(folder string) plan.Task {
	return plan.Task{
		Title:  fmt.Sprint("upload release ", s.number),
		Stdin:  upload(Folder{folder, s.Exclude}),
		Show:   true,
		Script: vars{"upload": s.upload}.script("release-unpack.sh"),
		Func:   s.run,
		Manual: shell.Quote("drover", "files", "release", s.ReleaseTree().Name, "FOLDER", "--stage"),
	}
}

func (s staging) run(ctx context.Context, m plan.Remote) error {
	steps := []plan.Func{change(s.seal() + s.linkSettings() + "echo " + quote(s.commit) + " >commit\n")}
	for _, name := range s.Shared() {
		steps = append(steps, func(ctx context.Context, m plan.Remote) error { return s.share(ctx, m, name) })
	}

	if s.Build != "" {
		v := vars{"upload": s.upload, "tree": s.ReleaseTree().Path, "number": s.number}
		steps = append(steps, change("set -- "+asApp(s.Build)+"\n"+v.script("release-build.sh")+s.seal()))
	}

	err := inOrder(append(steps, s.checkLinks, s.send)...)(ctx, m)
	if ctx.Err() != nil { // the next release removes the upload
		return err
	}

	return errors.Join(err, change("rm -rf "+quote(s.upload))(ctx, m))
}

// seal returns the commands that let PHP read the upload, and not write it.
func (s staging) seal() string {
	return "cd " + quote(s.upload) + "\nchown -hR root:www-data .\nchmod -R u+rwX,g+rX,go-w,a-s .\n"
}

// linkSettings returns the commands that add the links beside the code: to its document root, and to the database's
// settings. They run in the upload.
func (s staging) linkSettings() string {
	if s.Kind == site.WordPress {
		return "ln -s app public\n"
	}

	script := scripts("link-public.sh") + "link_public\n"
	if s.Kind == site.Folder {
		script += shell.Quote("ln", "-s", s.settings, ".") + "\n"
	}

	return script
}

// pathFacts say where a writable path exists. release-path.sh prints them.
type pathFacts struct {
	BehindLink bool // one of its parents in the upload is a link
	InUpload   bool
	IsFolder   bool // in the upload
	InShared   bool
	InRelease  bool // the current release has its own copy, and does not share it
}

func (s staging) pathVars(name string) vars {
	return vars{"path": name, "upload": s.upload, "shared": s.Code, "tree": s.ReleaseTree().Path}
}

// share makes sure that the shared tree has a writable path, and replaces the upload's copy with a link to it.
func (s staging) share(ctx context.Context, m plan.Remote, name string) error {
	var facts pathFacts

	text, err := m.Output(ctx, s.pathVars(name).script("release-path.sh"))
	if err == nil {
		err = json.Unmarshal([]byte(text), &facts)
	}
	if err != nil {
		return fmt.Errorf("look for the writable path %s: %w", name, err)
	}

	if facts.InRelease {
		if err := s.checkRevived(ctx, m, name); err != nil {
			return err
		}
	}

	var save string
	if facts.InRelease && facts.InShared {
		saved := fmt.Sprintf("%s/%s-before-release-%d.tar", savedFolder, s.Name, s.number)
		save = "install -d -m 700 " + savedFolder + "\n" + shell.Quote("tar", "-C", s.Code, "-rf", saved, "./"+name) + "\n"
		m.Printf("The live copy of %s replaces an older shared one, which is in %s.\n", name, saved)
	}

	fill, err := s.fillShared(name, facts)
	if err != nil {
		return err
	}

	own := s.upload + "/app/" + name
	link := shell.Quote("rm", "-rf", own) + "\n" +
		shell.Quote("mkdir", "-p", path.Dir(own)) + "\n" +
		shell.Quote("ln", "-s", s.Code+"/"+name, own) + "\n"

	return change(save+fill+link)(ctx, m)
}

// checkRevived refuses to share a path again if the shared tree has older code there.
func (s staging) checkRevived(ctx context.Context, m plan.Remote, name string) error {
	files, err := m.Output(ctx, s.pathVars(name).script("release-revived.sh"))
	if err != nil || files == "" {
		return err
	}

	return fmt.Errorf("writable %s would bring back files that the current release lacks:\n%sDelete or move such files", name, files)
}

// fillShared returns the commands that give the shared tree its first copy of a writable path.
func (s staging) fillShared(name string, facts pathFacts) (string, error) {
	if facts.BehindLink {
		return "", fmt.Errorf("the writable path %s lies behind a link in your folder: name the link's target", name)
	}

	// PHP can plant links in the shared tree, so root does not write there.
	asOwner := func(words ...string) string {
		return `runuser -u "$(stat -Lc %U ` + quote(s.Home()) + `)" -- ` + shell.Quote(words...) + "\n"
	}
	copyFrom := func(folder string) string {
		return asOwner("rsync", "-rltR", "--safe-links", folder+"/app/./"+name, s.Code+"/")
	}

	var script string
	if facts.InRelease {
		script = copyFrom(s.ReleaseTree().Path + "/current")
	}

	shared := s.Code + "/" + name
	base := path.Base(name)

	switch {
	case facts.InRelease || facts.InShared:
		if facts.IsFolder { // it only gets the new folders
			script += asOwner("rsync", "-rRK", "--ignore-existing", "-f", "+ */", "-f", "- *", s.upload+"/app/./"+name, s.Code+"/")
		}
	case facts.InUpload:
		script = copyFrom(s.upload)
	case base == ".htaccess" || strings.HasSuffix(base, ".log"):
		script = asOwner("mkdir", "-p", path.Dir(shared)) + asOwner("touch", shared)
	case strings.Contains(base, "."):
		return "", fmt.Errorf("the writable path %s does not exist: create the file or folder in your folder", name)
	default:
		script = asOwner("mkdir", "-p", shared)
	}

	return script, nil
}

// checkLinks refuses an upload with links that lead nowhere. A link of the build's leads to where the release will be.
func (s staging) checkLinks(ctx context.Context, m plan.Remote) error {
	find := shell.Quote("find", s.upload+"/app", "-xtype", "l", "!", "-lname", s.folderOf(s.number)+"/*", "-printf", `%P -> %l\n`)

	links, err := m.Output(ctx, find+" | head -n 5")
	if err != nil || links == "" {
		return err
	}

	return fmt.Errorf("these links lead nowhere on the servers:\n%sMake them relative, or put the files in their place", links)
}

// send brings the release to all servers, after the writable paths that it links to.
func (s staging) send(ctx context.Context, m plan.Remote) error {
	if err := syncWithout(s.absent, s.Name)(ctx, m); err != nil {
		return err
	}

	release := shell.Quote("drover", "files", "release", s.ReleaseTree().Name, s.upload, "--stage", "--json")
	if s.absent.Name != "" {
		release += " --force"
	}

	text, err := m.Change(ctx, release+"\n")
	if err != nil {
		return err
	}

	var released filesync.Released
	if err := json.Unmarshal([]byte(text), &released); err != nil {
		return fmt.Errorf("read the release's number: %w", err)
	}
	if released.Release != s.number {
		return fmt.Errorf("the upload has become release %d, and not release %d", released.Release, s.number)
	}

	if s.absent.Name == "" {
		return nil
	}

	return syncWithout(s.absent, s.ReleaseTree().Name)(ctx, m) // --force overlooks each server that fails
}
