package concord

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// filter is a condition of a flag. An invalid one fails only when an evaluation reaches it.
type filter func(User) (passes bool, err error)

func constant(passes bool, err error) filter {
	return func(User) (bool, error) { return passes, err }
}

func compileFilters(flag string, list *node) []filter {
	var filters []filter
	for _, one := range list.children {
		if name := one.get("name").text; name != "" {
			filters = append(filters, compileFilter(flag, name, one.get("parameters")))
		}
	}
	if len(filters) == 0 && len(list.children) > 0 { // Filters without names let nobody pass.
		return []filter{constant(false, nil)}
	}
	return filters
}

func compileFilter(flag, name string, parameters *node) filter {
	var r ruleReader
	var passes func(User) bool
	switch strings.ToLower(name) {
	case "alwayson", "on":
		return constant(true, nil)
	case "microsoft.targeting", "targeting":
		passes = r.audience(flag, parameters.get("audience")).includes
	case "microsoft.percentage", "percentage":
		percent := r.number(parameters.get("value"))
		passes = func(User) bool { return rand.Float64()*100 < percent }
	case "microsoft.timewindow", "timewindow":
		passes = r.timeWindow(parameters)
	default:
		r.fail(fmt.Errorf("this client has no filter %q", name))
	}
	if r.err != nil {
		return constant(false, r.err)
	}
	return func(user User) (bool, error) { return passes(user), nil }
}

// audience is the users of a targeting filter.
type audience struct {
	flag                                 string
	users, excludedUsers, excludedGroups textSet
	groupPercents                        map[string]float64
	defaultPercent                       float64
}

func (r *ruleReader) audience(flag string, n *node) *audience {
	a := &audience{
		flag:           flag,
		users:          textsOf(n.get("users")),
		excludedUsers:  textsOf(n.get("exclusion").get("users")),
		excludedGroups: textsOf(n.get("exclusion").get("groups")),
		groupPercents:  map[string]float64{},
		defaultPercent: r.percent(n.get("defaultRolloutPercentage")),
	}
	for _, group := range n.get("groups").children {
		name, percent := group.get("name").text, r.percent(group.get("rolloutPercentage"))
		if _, isTaken := a.groupPercents[name]; !isTaken {
			a.groupPercents[name] = percent
		}
	}
	return a
}

func (a *audience) includes(user User) bool {
	if a.excludedUsers[user.ID] || a.excludedGroups.hasAny(user.Groups) {
		return false
	}
	isInShare := func(group string) bool { return isWithin(0, a.groupPercents[group], user.ID, a.flag, group) }
	return a.users[user.ID] ||
		slices.ContainsFunc(user.Groups, isInShare) ||
		isWithin(0, a.defaultPercent, user.ID, a.flag)
}

// isWithin reports whether the hash of some lines is in a range of percents.
func isWithin(from, to float64, lines ...string) bool {
	if to == 0 {
		return false
	}
	text := make([]byte, 0, 128) // Usual lines fit, and then need no allocation.
	for _, line := range lines {
		text = append(append(text, line...), '\n')
	}
	sum := sha256.Sum256(text[:len(text)-1])
	percent := float64(binary.LittleEndian.Uint32(sum[:])) / math.MaxUint32 * 100
	return from <= percent && (percent < to || to == 100)
}

func (r *ruleReader) timeWindow(n *node) func(User) bool {
	if len(n.get("recurrence").children) > 0 {
		r.fail(errors.New("this client has no recurring time windows; ask the server through OFREP"))
	}
	start, hasStart := r.time(n.get("start"))
	end, hasEnd := r.time(n.get("end"))
	return func(User) bool {
		now := time.Now()
		return (hasStart || hasEnd) && (!hasStart || !now.Before(start)) && (!hasEnd || now.Before(end))
	}
}
