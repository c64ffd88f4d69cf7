package rules

import (
	"errors"
	"strconv"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A TuneList has the data path's parameters, and those of ip_vs that can't be set here.
type TuneList struct {
	Tunes   []datapath.Tune        `json:"tunes"`
	Refused []datapath.NoTuneError `json:"refused"`
}

// Tunes lists the data path's parameters, sorted by name.
func Tunes() (TuneList, error) {
	return read(func(t active.Table) (TuneList, error) { return TuneList{t.Tunes(), active.UnsupportedTunes()}, nil })
}

// A TuneValue is a new value for a parameter.
type TuneValue struct {
	Name  string `json:"name" jsonschema:"example=sloppy_tcp"`
	Value int32  `json:"value"`
}

// SetTune sets one of the data path's parameters.
func SetTune(v TuneValue) (datapath.Tune, error) {
	if err := active.CheckTune(v.Name); err != nil {
		return datapath.Tune{}, control.Invalid("name", "%v", err)
	}

	tune, err := datapath.ParseTune(v.Name, strconv.Itoa(int(v.Value)))
	if _, ok := errors.AsType[*datapath.TuneRangeError](err); ok {
		return tune, control.Invalid("value", "%v", err)
	}
	if err != nil {
		return tune, control.Invalid("name", "%v", err)
	}

	return tune, active.With(true, func(t active.Table) error { return t.SetTunes(tune) })
}
