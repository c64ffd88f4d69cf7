package director

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/status"
	"github.com/drover-lvs/drover/internal/vrrp"
)

// startRouter has the virtual routers begin, now that the services are in the data path: who becomes MASTER can serve. stop has
// each MASTER give up, and returns when its addresses have gone.
func (d *Director) startRouter(ctx context.Context) (stop func()) {
	r := d.options.Router
	if r == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.Run(ctx)
	}()
	r.Set(d.config)
	return func() {
		cancel()
		<-ended
		for range len(d.changes) {
			d.tellRouter(<-d.changes)
		}
	}
}

// Changed takes a virtual router's change of state. It does not wait: an advert may be due. Only a loop that stands still for a
// thousand changes loses one.
func (d *Director) Changed(c vrrp.Change) {
	select {
	case d.changes <- c:
	default:
		d.options.Log.Error("the director was too busy to report a change of a virtual router", "instance", c.Name, "state", c.To)
	}
}

// tellRouter tells a change in keepalived's words.
func (d *Director) tellRouter(c vrrp.Change) {
	if c.Alarm != nil {
		d.tellAlarm(c)
		return
	}
	if c.News != "" {
		d.tellNews(c)
		return
	}
	if d.options.Sync != nil {
		d.options.Sync.Changed(c)
	}
	e := status.Event{Kind: status.KindVRRP, State: c.To.String(), Instance: c.Name, Priority: c.Priority, Reason: c.Why}
	v := &d.config.VRRP
	if c.Group {
		e.Kind, e.Priority = status.KindVRRPGroup, 0
		e.Message = fmt.Sprintf("VRRP_Group(%s) Syncing instances to %s state", c.Name, e.State)
		if i := slices.IndexFunc(v.Groups, func(g config.SyncGroup) bool { return g.Name == c.Name }); i >= 0 {
			e.Origin.Group = &v.Groups[i]
		}
	} else {
		e.Message = fmt.Sprintf("(%s) Entering %s STATE", c.Name, e.State)
		e.Origin.Instance = d.instance(c.Name)
	}
	level := slog.LevelInfo
	switch c.To {
	case vrrp.Failed:
		level = slog.LevelWarn
	case vrrp.Init:
		e.State, e.Message = "STOP", fmt.Sprintf("(%s) Stopped", c.Name)
		if !c.Group && e.Origin.Instance == nil {
			d.deleted(&e)
		}
	}
	d.log(level, e)
}

func (d *Director) instance(name string) *config.Instance {
	v := &d.config.VRRP
	if i := slices.IndexFunc(v.Instances, func(in config.Instance) bool { return in.Name == name }); i >= 0 {
		return &v.Instances[i]
	}
	return nil
}

// deleted makes a virtual router's end that of one which a reload has taken out of the configuration, in keepalived's words.
func (d *Director) deleted(e *status.Event) {
	i := slices.IndexFunc(d.before, func(in config.Instance) bool { return in.Name == e.Instance })
	if i < 0 {
		return
	}
	e.Origin.Instance = &d.before[i]
	e.State, e.Message = "FAULT", fmt.Sprintf("(%s) Deleted", e.Instance)
	if e.Origin.Instance.Notify.TellDeleted {
		e.State = "DELETED"
	}
}

// tellNews tells what a virtual router has to say beside changes of state.
func (d *Director) tellNews(c vrrp.Change) {
	e := status.Event{
		Kind: status.KindVRRPNews, State: c.To.String() + "_" + string(c.News), Instance: c.Name, Priority: c.Priority, Origin: status.Origin{Instance: d.instance(c.Name)},
		Message: fmt.Sprintf("(%s) Changing effective priority %s", c.Name, c.Why),
	}
	if c.News == vrrp.LowerPriority {
		e.Message = fmt.Sprintf("(%s) Received an advert of lower priority than %d", c.Name, c.Priority)
	}
	d.log(slog.LevelInfo, e)
}

// tellAlarm tells what is wrong between virtual routers, and when it is over.
func (d *Director) tellAlarm(c vrrp.Change) {
	a := c.Alarm
	e := status.Event{Kind: status.KindVRRPAlarm, State: strings.ToUpper(string(a.Problem)), Instance: c.Name, Priority: c.Priority, Origin: status.Origin{Instance: d.instance(c.Name)}}
	if a.Over {
		e.State, e.Message = "OVER", fmt.Sprintf("(%s) It is over: %s", c.Name, a.What)
		d.log(slog.LevelInfo, e)
		return
	}
	e.Message, e.Reason = fmt.Sprintf("(%s) ALARM: %s", c.Name, a.What), a.Advice
	d.log(slog.LevelError, e)
}
