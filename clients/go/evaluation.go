package concord

import (
	"cmp"
	"slices"
	"strings"
	"sync"
)

// This file and filters.go evaluate flags as Microsoft.FeatureManagement does in .NET, where names of fields ignore
// letter case and all values are texts. Each release is compiled once, so that an evaluation parses nothing.

// flagSet has flags by their names in lower case.
type flagSet map[string]*featureFlag

type featureFlag struct {
	isSwitchedOn bool
	filters      []filter
	needsAll     bool // of its filters, not only one

	variants                  map[string]variant
	allocations               []allocation
	whenEnabled, whenDisabled string // names of variants

	problem error // why it cannot be evaluated
	warning sync.Once
}

type variant struct {
	value    any
	override string // none, enabled or disabled
}

// allocation gives a variant to some users.
type allocation struct {
	variant string
	matches func(User) bool
}

var flagFields = []string{
	"id", "enabled", "description", "display_name", "conditions", "variants", "allocation", "telemetry",
}

// compileFlags takes the entries that the server takes for flags too.
func compileFlags(settings *node) flagSet {
	isForeign := func(field entry) bool { return !slices.Contains(flagFields, strings.ToLower(field.name)) }
	flags := flagSet{}
	for _, one := range settings.children {
		if id := one.get("id").text; strings.EqualFold(id, one.name) {
			flags[strings.ToLower(one.name)] = compileFlag(id, one.node)
		} else if one.get("enabled").kind != nullNode && !slices.ContainsFunc(one.children, isForeign) {
			flags[strings.ToLower(one.name)] = compileFlag(one.name, one.node)
		}
	}
	return flags
}

// compileFlag needs the name in its own spelling, because the users of a percentage depend on it.
func compileFlag(name string, n *node) *featureFlag {
	var r ruleReader
	rules := n.get("allocation")
	f := &featureFlag{
		isSwitchedOn: r.word(n.get("enabled"), "false", "true") == "true",
		variants:     map[string]variant{},
		whenEnabled:  rules.get("default_when_enabled").text,
		whenDisabled: rules.get("default_when_disabled").text,
	}
	for _, one := range n.get("variants").children {
		name := one.get("name").text
		if _, isTaken := f.variants[name]; name != "" && !isTaken {
			override := r.word(one.get("status_override"), "none", "enabled", "disabled")
			f.variants[name] = variant{one.get("configuration_value").plain(), override}
		}
	}
	if f.isSwitchedOn { // A flag that is switched off must work whatever its other rules are.
		conditions := n.get("conditions")
		f.needsAll = r.word(conditions.get("requirement_type"), "any", "all") == "all"
		f.filters = compileFilters(name, conditions.get("client_filters"))
		f.allocations = r.allocations(name, rules)
	}
	f.problem = r.err
	return f
}

func (r *ruleReader) allocations(flag string, rules *node) []allocation {
	var all []allocation
	add := func(rule entry, matches func(User) bool) {
		all = append(all, allocation{rule.get("variant").text, matches})
	}
	for _, rule := range rules.get("user").children {
		users := textsOf(rule.get("users"))
		add(rule, func(user User) bool { return users[user.ID] })
	}
	for _, rule := range rules.get("group").children {
		groups := textsOf(rule.get("groups"))
		add(rule, func(user User) bool { return groups.hasAny(user.Groups) })
	}
	seed := "allocation\n" + flag
	if own := rules.get("seed"); own.kind != nullNode {
		seed = own.text
	}
	for _, rule := range rules.get("percentile").children {
		from, to := r.percent(rule.get("from")), r.percent(rule.get("to"))
		add(rule, func(user User) bool { return isWithin(from, to, user.ID, seed) })
	}
	return all
}

func (f *featureFlag) evaluate(user User) (Evaluation, error) {
	if f.problem != nil {
		return Evaluation{}, f.problem
	}
	isOn, err := f.isOnFor(user)
	if err != nil {
		return Evaluation{}, err
	}
	name := f.whenDisabled
	if isOn {
		name = f.allocate(user)
	}
	chosen, ok := f.variants[name]
	if !ok {
		return Evaluation{Enabled: isOn}, nil
	}
	if f.isSwitchedOn && chosen.override != "none" {
		isOn = chosen.override == "enabled"
	}
	return Evaluation{Enabled: isOn, Variant: name, Value: chosen.value}, nil
}

func (f *featureFlag) isOnFor(user User) (bool, error) {
	if len(f.filters) == 0 {
		return f.isSwitchedOn, nil
	}
	for _, filter := range f.filters {
		if passes, err := filter(user); err != nil || passes != f.needsAll {
			return passes, err
		}
	}
	return f.needsAll, nil
}

func (f *featureFlag) allocate(user User) string {
	for _, rule := range f.allocations {
		if rule.matches(user) {
			return cmp.Or(rule.variant, f.whenEnabled)
		}
	}
	return f.whenEnabled
}
