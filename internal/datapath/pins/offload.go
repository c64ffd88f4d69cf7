package pins

import (
	"errors"
	"fmt"
)

// An offload is a feature of a card that the data path turns off.
type offload struct {
	name string
	isOn func(card string) (bool, error)
	set  func(card string, on bool) error
}

// cardsWith returns the cards below these interfaces that have an offload on, each once.
func (d *Devices) cardsWith(o offload, indexes []int) (cards []Interface) {
	seen := map[int]bool{}
	for _, index := range indexes {
		for _, card := range d.Cards(index) {
			if seen[card.Attrs().Index] {
				continue
			}
			seen[card.Attrs().Index] = true

			if on, _ := o.isOn(card.Attrs().Name); on { // a card that does not say has none
				cards = append(cards, Interface{Name: card.Attrs().Name, Index: card.Attrs().Index})
			}
		}
	}

	return cards
}

// setOffload turns a card's offload on or off, and waits for its link.
func (d *Devices) setOffload(o offload, index int, on bool) error {
	name := d.ByIndex[index].Attrs().Name
	change := o.name + " off for"
	if on {
		change = o.name + " on for"
	}

	err := d.withReset(index, "turning "+change, func() error {
		if err := o.set(name, on); err != nil {
			return err
		}

		is, err := o.isOn(name)
		if err == nil && is != on {
			return errors.New("its driver did not follow")
		}

		return err
	})
	if err != nil {
		return fmt.Errorf("turn %s %s: %w", change, name, err)
	}
	return nil
}
