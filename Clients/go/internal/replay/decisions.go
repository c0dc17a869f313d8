package replay

import (
	"cmp"
	"slices"
	"strings"
)

// A job never goes on past a recorded decision that its code doesn't make: the path of a version, or a signal that a wait took.

// decisions has what the claim's steps bind a run to. Its lists shrink as the run asks for their steps.
type decisions struct {
	// versions has the unasked ones, and skippedVersion the job's first mark of a version that a run has gone on without.
	versions       []Step
	skippedVersion string
	// work has the steps that a run on a version's path must ask for. A failed attempt stands for its step.
	work []Step
	// firstTimed is the place of the first version with a duration, or 0. From there on, all inner steps have their marks.
	firstTimed int
	// oldPaths has the versions that this run has found to be false.
	oldPaths []oldPath
	// hasVersion is set if the job has any, or this run has asked for one.
	hasVersion bool
}

// oldPath has the steps of which a run must ask for one, and none once it has.
type oldPath struct {
	version string
	steps   []Step
}

func (j *journal) addToDecisions() {
	isOfVersion := func(name string) bool {
		return strings.HasPrefix(strings.TrimPrefix(name, skippedMark), VersionPrefix)
	}
	if !slices.ContainsFunc(j.earlier, isOfVersion) {
		return
	}
	for i, step := range j.claimed {
		isVersion := strings.HasPrefix(step.Name, VersionPrefix)
		j.hasVersion = j.hasVersion || isVersion
		if isVersion && step.IsTimed && j.firstTimed == 0 {
			j.firstTimed = i + 1
		}
		switch {
		case step.State == "reopened" || step.State == "withdrawn" || j.isAccepted(step.Name):
		case strings.HasPrefix(step.Name, skippedMark+VersionPrefix) && j.skippedVersion == "":
			j.skippedVersion = step.Name
		case j.isInner(step):
		case isVersion:
			j.versions = append(j.versions, step)
		case !IsInternal(step.workName()):
			j.work = append(j.work, step)
		}
	}
}

func (j *journal) isAsked(step Step) bool {
	return j.used[step.workName()] || j.reached[step.workName()]
}

// mayBeInner reports whether a step is from before inner ones were marked, and an asked one may have been around it.
func (j *journal) mayBeInner(step Step) bool {
	place := j.places[step.Name]
	if j.firstTimed != 0 && place >= j.firstTimed {
		return false
	}
	for i, next := range j.claimed[place-1:] {
		if next.Kind != "value" && next.AttemptOf == "" {
			break
		}
		if i > 0 && !IsInternal(next.Name) && j.isAsked(next) {
			return true
		}
	}
	return false
}

func (j *journal) isCovered(step Step) bool { return j.isAsked(step) || j.mayBeInner(step) }

func (j *journal) unaskedVersions() []Step {
	j.versions = slices.DeleteFunc(j.versions, j.isCovered)
	return j.versions
}

// pathStart returns the place after which this run must ask for every step, and the version or mark that says so, if any.
func (j *journal) pathStart() (since int, cause string) {
	since, cause = j.places[j.skippedVersion], j.skippedVersion
	for _, version := range j.unaskedVersions() {
		place := j.places[version.Name]
		if string(version.Value) != "true" {
			// The old path was taken before its version was recorded.
			place = 0
		}
		if cause == "" || place < since {
			since, cause = place, version.Name
		}
	}
	return since, cause
}

// CheckPath comes before new work, and before the job ends or continues. Code that doesn't ask for one of the job's versions
// must have asked for the steps on that path.
func (c *Core) CheckPath() error {
	j := c.journal
	since, cause := j.pathStart()
	if cause == "" {
		return nil
	}
	for len(j.work) > 0 && j.isCovered(j.work[len(j.work)-1]) {
		j.work = j.work[:len(j.work)-1]
	}
	if len(j.work) == 0 || j.places[j.work[len(j.work)-1].Name] <= since {
		return nil
	}
	first := slices.IndexFunc(j.work, func(step Step) bool { return j.places[step.Name] > since && !j.isCovered(step) })
	text := "the job has taken a path of the version %q and recorded the step %q, but this code asks for neither; " +
		"deploy code that asks for the version before it goes on"
	if IsMark(cause) {
		text = "the job has gone on without the version %q and recorded the step %q, which this code doesn't ask for; " +
			"deploy code that asks for that step before it goes on"
	}
	_, version, _ := strings.Cut(cause, VersionPrefix)
	return refuse(Changed, text+orBothPaths, version, j.work[first].workName())
}

// noteFalse takes the step of a version when the handler gets that answer.
func (j *journal) noteFalse(version string) {
	if slices.ContainsFunc(j.oldPaths, func(path oldPath) bool { return path.version == version }) {
		return
	}
	earlier := j.claimed[:cmp.Or(j.places[version], len(j.claimed))]
	isOut := func(step Step) bool {
		return step.State == "withdrawn" || IsInternal(step.workName()) || j.isAsked(step) || j.isAccepted(step.Name) ||
			j.isInner(step)
	}
	j.oldPaths = append(j.oldPaths, oldPath{version, slices.DeleteFunc(slices.Clone(earlier), isOut)})
}

// checkOldPaths comes before new work. The steps that make a version false may be from its new path, in code that had lost it.
func (j *journal) checkOldPaths(name string) error {
	for i, path := range j.oldPaths {
		if slices.ContainsFunc(path.steps, j.isAsked) {
			j.oldPaths[i].steps = nil
		} else if len(path.steps) > 0 {
			const text = "version %q is false since the job has the step %q, but this code begins %q instead; " +
				"deploy the code that has recorded it"
			return refuse(Changed, text+orBothPaths, strings.TrimPrefix(path.version, VersionPrefix),
				path.steps[0].workName(), name)
		}
	}
	return nil
}

// skippedWaits returns the waits for signals that the job is in, and that this run has not asked for.
func (c *Core) skippedWaits() []Step {
	j := c.journal
	if c.openWaits == nil {
		c.openWaits = []Step{}
		for _, step := range c.claim.Steps {
			if j.isUnaskedWait(step) && (step.State == "pending" || (step.State == "done" && !c.hasPassed(step))) {
				c.openWaits = append(c.openWaits, step)
			}
		}
	}
	c.openWaits = slices.DeleteFunc(c.openWaits, j.isAsked)
	return c.openWaits
}

func (j *journal) isUnaskedWait(step Step) bool {
	return step.Kind == "signal" && !j.used[step.Name] && !j.isAccepted(step.Name)
}

// CheckResult comes before the job is consumed, which would lose the signal that a removed wait has taken.
func (c *Core) CheckResult() error {
	j := c.journal
	for _, claimed := range c.claim.Steps {
		// It may have taken its signal during this run.
		step := *j.step(claimed.Name)
		if step.State == "done" && j.isUnaskedWait(step) && (j.isBoundBy(skippedMark, step.Name) || !c.hasPassed(step)) {
			const text = "the wait %q has taken the signal %q, but this code ends without asking for it; deploy code that does"
			return refuse(Changed, text+orAccept, step.Name, step.Signal)
		}
	}
	return c.CheckPath()
}

// checkEmpty takes a list without recorded children. A loop may use one name for empty lists, and then for one with children.
func (c *Core) checkEmpty(name string, count int) error {
	if count == 0 {
		c.emptyLists[stem(name)] = true
		c.unmarkedLists[stem(name)] = true
	} else if c.journal.isBoundBy(emptyMark, name) && !c.emptyLists[stem(name)] {
		const text = "the job has gone on after the list %q was empty, but that now has %d children; " +
			"compute the list in a step, rename it to call them"
		return refuse(Changed, text+orAccept, name, count)
	}
	return nil
}
