package node

import "syscall"

// endsWithParent keeps a test that crashes or times out from leaving its node behind.
func endsWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
