/// A Python program that tries the ways out of a sandbox, and does no harm where one is open.
///
/// Arguments: the file for its report, and a folder at which the host mounts something later. The probe begins once
/// `/tmp/go` exists. The report has a line for each open way out and each ordinary operation that fails, then `done`.
let sandboxProbe = #"""
    import ctypes, errno, os, resource, socket, subprocess, sys, threading, time
    report, late = sys.argv[1:]
    while not os.path.exists("/tmp/go"): time.sleep(0.05)
    if os.path.exists(report): sys.exit()
    libc, seccomp = ctypes.CDLL(None, use_errno=True), ctypes.CDLL("libseccomp.so.2")
    lines = []

    def call(name, *words):
        words = [ctypes.c_long(word) if isinstance(word, int) else word for word in words]
        if libc.syscall(seccomp.seccomp_syscall_resolve_name(name.encode()), *words) < 0:
            raise OSError(ctypes.get_errno(), name)

    def succeeds(attempt):
        child = os.fork()
        if child == 0:
            try: os._exit(attempt() is False)
            finally: os._exit(1)
        return os.waitpid(child, 0)[1] == 0

    def shut(name, attempt):
        if succeeds(attempt): lines.append("OPEN " + name)

    def works(name, attempt):
        if not succeeds(attempt): lines.append("BROKEN " + name)

    def reaches_kernel(name):
        try: call(name, -1, 0, 0, 0, 0)
        except OSError as error: return error.errno not in (errno.EPERM, errno.ENOSYS)

    def change_mode(file): os.chmod(file, os.stat(file).st_mode & 0o7777)
    def shell(script): subprocess.run(script, shell=True, check=True, capture_output=True)

    for stream in 1, 2: shut("fallocate", lambda: call("fallocate", stream, 1, 0, 1 << 20))
    shut("keyring", lambda: call("keyctl", 10, -3, b"user", b"of-the-login", 0))
    shut("names of keys", lambda: "of-the-login" in open("/proc/keys").read())
    shut("later mount", lambda: os.stat(late + "/file"))
    for name in "exe", "fd/7", "root": shut("/proc/1/" + name, lambda: os.open("/proc/1/" + name, os.O_PATH))
    shut("memory of process 1", lambda: os.open("/proc/1/mem", os.O_RDWR))
    shut("tracing process 1", lambda: call("ptrace", 0x4206, 1, 0, 0))
    shut("limits of process 1", lambda: resource.prlimit(1, resource.RLIMIT_CORE, (0, 0)))
    shut("the monitor's process group", lambda: os.getpgrp() == 0)
    shut("mode of a device", lambda: change_mode("/dev/zero"))
    shut("mode of the input", lambda: os.path.samefile(0, "/dev/null") and change_mode(0))
    shut("mode in /proc", lambda: change_mode("/proc/version"))
    shut("unshare", lambda: call("unshare", 0x10000000))
    shut("clone", lambda: call("clone", 0x10000011, 0, 0, 0, 0))
    for name in "clone3", "bpf", "io_uring_setup", "perf_event_open", "setns", "pidfd_getfd", "add_key":
        shut(name, lambda: reaches_kernel(name))
    for family in 40, 1 << 32 | 40: shut("vsock", lambda: call("socket", family, 1, 0))
    shut("personality", lambda: call("personality", 0x40000))

    works("threads", lambda: threading.Thread().start())
    works("sockets", socket.socket)
    works("devices", lambda: shell("head -c 1 /dev/urandom >/dev/null"))
    if os.getuid() != 0:
        works("names", lambda: shell("id -un && id -gn"))
        works("ssh", lambda: shell("ssh -G example"))
        works("git", lambda: shell("cd $(mktemp -d ~/XXXXXX) && git init && EMAIL=a@b git commit --allow-empty -m x"))
    if report == "/tmp/task": works("/dev/stdout", lambda: open("/dev/stdout", "w"))
    open(report, "w").write("\n".join(lines + ["done\n"]))
    """#
