package config

import (
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

func vrrpBuilder(b *Builder) *vrrpconf.Builder { return b.vrrp }

var (
	vrrpRootRows = keyword.Embed(vrrpconf.RootKeywords, vrrpBuilder)
	vrrpGlobals  = keyword.Embed(vrrpconf.GlobalKeywords, vrrpBuilder)
)

func (b *Builder) beginVRRP() {
	b.vrrp = vrrpconf.NewBuilder(&b.Parser, vrrpconf.Options{
		FileWeight:   b.fileWeight,
		BFDWeight:    b.bfdWeight,
		Insecure:     b.insecure,
		WrittenNames: b.Config.written,
	})
}

func (b *Builder) fileWeight(name string) (weight int, reverse, ok bool) {
	file := b.files[name]
	if file == nil {
		return 0, false, false
	}

	return file.weight, file.reverse, true
}

func (b *Builder) bfdWeight(name string) (weight int, reverse, ok bool) {
	session := b.bfds[name]
	if session == nil || !session.ForVRRP {
		return 0, false, false
	}

	return session.Weight, session.Reverse, true
}

// finishVRRP fills in Config.VRRP, after the whole file is read.
func (b *Builder) finishVRRP() {
	c := b.Config
	smtpAlert := *cmp.Or(c.Global.SMTPAlertVRRP, c.Global.SMTPAlert, new(false))
	result := b.vrrp.Finish(smtpAlert)

	c.VRRP = result.VRRP
	c.VRRP.Files = b.trackFiles()
	c.Global.StartupDelay = result.StartupDelay
	c.corrected = result.Corrected

	for _, in := range result.IgnoredNoPreempt {
		c.pitfalls = append(c.pitfalls, Pitfall{At: in.At, Instance: in.Name})
	}
}

// trackFiles returns the track_file blocks in the file's order, by which SNMP numbers them.
func (b *Builder) trackFiles() (files []vrrpconf.TrackFile) {
	for name, f := range b.files {
		files = append(files, vrrpconf.TrackFile{Name: name, Path: f.path, Weight: f.weight, Reverse: f.reverse})
	}

	slices.SortFunc(files, func(x, y vrrpconf.TrackFile) int {
		return cmp.Or(b.files[x.Name].order-b.files[y.Name].order, cmp.Compare(x.Name, y.Name))
	})

	return files
}
