// The line in which the helper says why it failed; `HelperReport` reads it.

/// Writes `what`, `name` and the error's number to `to`, in one line.
static void explain_name(int to, const char *what, const char *name, long error) {
    char line[256];
    word at = 0;
    for (const char *who = "helper: "; *who != 0; who++) line[at++] = *who;
    for (; *what != 0 && at < 200; what++) line[at++] = *what;
    for (; *name != 0 && at < 200; name++) line[at++] = *name;
    if (error != 0) {
        char digits[24];
        int count = 0;
        word rest = (word)(error < 0 ? -error : error);
        while (rest > 0) { digits[count++] = (char)('0' + rest % 10); rest /= 10; }
        const char *middle = ": error ";
        while (*middle != 0) line[at++] = *middle++;
        while (count > 0) line[at++] = digits[--count];
    }
    line[at++] = '\n';
    if (to >= 0) CALL3(write, to, line, at);
}

static void explain(int to, const char *what, long error) { explain_name(to, what, "", error); }
