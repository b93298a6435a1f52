package main

import (
	"fmt"
	"runtime"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// slowDisk is a FUSE file system on which each sync takes a fixed time. The kernel asks for a sync after fsync, after fdatasync, and
// after a write to a file with O_SYNC or O_DSYNC, so it delays all servers alike. Nothing reaches the real disk in that time.
type slowDisk struct {
	fuse.RawFileSystem
	syncTime time.Duration
}

const (
	syncFlags = unix.O_SYNC | unix.O_DSYNC
	// diskThreads is more than the members sync at once. A sleeping sync holds one of Go's threads, and must not delay a write.
	diskThreads = 32
)

func (d slowDisk) Open(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	in.Flags &^= syncFlags
	return d.RawFileSystem.Open(cancel, in, out)
}

func (d slowDisk) Create(cancel <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	in.Flags &^= syncFlags
	return d.RawFileSystem.Create(cancel, in, name, out)
}

func (d slowDisk) Fsync(<-chan struct{}, *fuse.FsyncIn) fuse.Status {
	// time.Sleep wakes up to a millisecond late.
	left := unix.NsecToTimespec(int64(d.syncTime))
	for unix.Nanosleep(&left, &left) == unix.EINTR {
	}
	return fuse.OK
}

func (d slowDisk) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return d.Fsync(cancel, in)
}

// serveSlowDisk shows the files of `backing` at `mountPoint`, prints "ready", and serves until the program is killed.
func serveSlowDisk(backing, mountPoint string, syncTime time.Duration) error {
	runtime.GOMAXPROCS(diskThreads)
	root, err := fs.NewLoopbackRoot(backing)
	if err != nil {
		return err
	}
	// Nobody else changes the files.
	cacheTime := time.Hour
	options := &fs.Options{EntryTimeout: &cacheTime, AttrTimeout: &cacheTime}
	// With passthrough, the kernel would write to the backing file itself, and O_DSYNC would escape the delay.
	options.MountOptions = fuse.MountOptions{DirectMountStrict: true, DisableXAttrs: true, DisabledCapabilities: fuse.CAP_PASSTHROUGH}
	server, err := fuse.NewServer(slowDisk{fs.NewNodeFS(root, options), syncTime}, mountPoint, &options.MountOptions)
	if err != nil {
		return err
	}
	go server.Serve()
	if err := server.WaitMount(); err != nil {
		return err
	}
	fmt.Println("ready")
	server.Wait()
	return nil
}
