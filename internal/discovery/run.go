package discovery

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// How often Run looks at the checks: while a list is unsettled, and otherwise.
const (
	unsettledEvery = 250 * time.Millisecond
	settledEvery   = 5 * time.Second
)

// Run watches the sources and applies their listings until ctx ends. Listings that arrive during a change are applied
// together, and a slow disk delays none.
func (f *Follower) Run(ctx context.Context) {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	unsaved := make(chan struct{}, 1)
	defer close(unsaved)
	background.Go(func() {
		for range unsaved {
			f.save()
		}
	})
	defer f.eachBlock((*block).endWatch)

	for ctx.Err() == nil {
		f.eachBlock(func(b *block) { f.watch(ctx, b, &background) })

		var again <-chan time.Time
		if pause := f.update(ctx); pause > 0 {
			again = time.After(pause)
		}

		signal(unsaved)
		select {
		case <-ctx.Done():
		case <-f.wake:
		case <-again:
		}
	}
}

func (f *Follower) eachBlock(visit func(*block)) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, b := range f.blocks {
		visit(b)
	}
}

func (f *Follower) currentBlocks() []*block {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.blocks
}

// watch starts to follow a block's source, unless that is under way. The caller holds f.mu.
func (f *Follower) watch(ctx context.Context, b *block, background *sync.WaitGroup) {
	if b.stop != nil {
		return
	}

	ctx, b.stop = context.WithCancel(ctx)
	settings := b.settings
	background.Go(func() {
		put := func(l Listing) {
			f.mu.Lock()
			defer f.mu.Unlock()

			if ctx.Err() == nil { // else the block may have another source
				f.put(b, l)
			}
		}
		defer func() { // what a registry sends must not end the process
			if cause := recover(); cause != nil {
				put(Failed(fmt.Errorf("the source has failed, until a restart: %v", cause)))
			}
		}()

		if registry := f.options.Open(&settings.Source); registry != nil {
			for l := range registry.Watch(ctx, settings.Name) {
				put(l)
			}
		}
	})
}

// update judges the blocks, and puts their changes into effect. It returns when to call it again, or 0 without blocks.
func (f *Follower) update(ctx context.Context) (pause time.Duration) {
	changed, unsettled := false, false
	for _, b := range f.currentBlocks() {
		f.judge(b)
	}

	f.eachBlock(func(b *block) {
		changed = changed || !slices.Equal(b.found, b.applied)
		unsettled = unsettled || b.list.Unsettled()
		b.applied = b.found
		pause = settledEvery
	})

	if changed {
		f.options.Changed(ctx)
	}
	if unsettled {
		return unsettledEvery
	}

	return pause
}

// judge applies the latest listing and the results of the checks to a block's list.
func (f *Follower) judge(b *block) {
	f.mu.Lock()
	d := b.settings
	idle := !b.due && !b.list.Unsettled() && time.Since(b.judged) < settledEvery
	servers := b.list.Servers
	f.mu.Unlock()

	if idle {
		return
	}

	health := Health(allUp)
	leaving := slices.ContainsFunc(servers, leaves)
	// For the agents' servers, the checks decide only who leaves, and who gets a place.
	if d.Source.Kind != "" || leaving || len(servers) > d.Max {
		health = f.options.Health(d.Name)
	}

	var inUse InUse
	counted := leaving && time.Since(b.counted) >= countEvery
	if counted {
		var err error
		inUse, err = f.options.InUse(d.Name)
		b.counted = time.Now()
		counted = err == nil // else they stay; the data path reports its own errors
	}

	f.mu.Lock()
	if b.settings != d { // Set has woken Run again
		f.mu.Unlock()
		return
	}

	was := b.list.Servers
	now := time.Now()
	if b.due {
		b.listing = b.latest
		if d.Source.Kind != "" {
			b.listing = tidy(b.latest, d.Port, was, now)
		}
	}

	if counted {
		b.list.DropIdle(now, inUse)
	}

	b.list.signed = d.Source.Kind == ""
	b.list.Update(now, b.listing, LimitsOf(d), health)
	is := b.list.Servers
	b.found = b.list.Found()
	b.due = false
	b.judged = now
	b.dateError()
	f.mu.Unlock()

	for _, e := range changes(d.Name, was, is) {
		f.options.Emit(e)
	}
}

// save writes the lists that have changed.
func (f *Follower) save() {
	for _, b := range f.currentBlocks() {
		f.mu.Lock()
		name := b.settings.Name
		servers := b.list.Servers
		saved := b.saved
		f.mu.Unlock()

		var err error
		if !slices.Equal(servers, saved) {
			err = Save(f.path(name), servers)
		}

		f.mu.Lock()
		b.saveErr = nil
		if err != nil {
			b.saveErr = fmt.Errorf("save the list: %w", err)
		} else {
			b.saved = servers
		}

		b.dateError()
		f.mu.Unlock()
	}
}
