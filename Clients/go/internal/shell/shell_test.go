package shell

import (
	"os/exec"
	"regexp"
	"testing"
)

func TestAShellReadsTheSameBytesFromVisibleText(t *testing.T) {
	visible := regexp.MustCompile(`^[ -~é]+$`)
	for _, value := range []string{
		"card", "a-$(echo b)`echo c`", "Ann's é", "a[0]#2", "-x", "-\u200b'%s\\n!", "a\u00a01", "\u202e\ufe0f", "\u3164",
	} {
		option, want := Option("--from-step", value), "--from-step|"+value+"|"
		if value[0] == '-' {
			want = "--from-step=" + value + "|"
		}
		got, err := exec.Command("sh", "-c", "printf '%s|' "+option).Output()
		if err != nil || string(got) != want || !visible.MatchString(option) {
			t.Errorf("%q gives %q, %v; want %q", option, got, err, want)
		}
	}
}
