// Variables from secrets and configs, read from the task's files as the last step before a program is executed.
//
//   variables=PATH   in the task: the folder that has a file for each variable
//   variable=NAME    once for each; replaces an inherited variable of that name
//
// The files are read with the program's own rights and in its control group. No value is ever an argument.

/// `StoreLimits.references` and `LaunchLimits.variables`; `LaunchLimits.hiddenVariablesBytes`; `MAX_ARG_STRLEN`.
enum { MOST_VARIABLES = 512 + 4096, VARIABLES_BYTES = 1 << 20, WORD_BYTES = 1 << 17 };

static struct {
    const char *folder;
    const char *names[MOST_VARIABLES];
    int count;
    // One word more, so that a value is read before it is measured.
    char bytes[VARIABLES_BYTES + WORD_BYTES + 1];
} variables;

/// Parses one option; returns 0 if it is invalid or not one of the variables'.
static int variables_option(const char *option) {
    const char *value;
    if ((value = after(option, "variables="))) variables.folder = value;
    else if ((value = after(option, "variable=")) && variables.folder != 0 && variables.count < MOST_VARIABLES)
        variables.names[variables.count++] = value;
    else return 0;
    return 1;
}

__attribute__((noreturn)) static void refuse_variable(int report, const char *what, const char *name, long error) {
    explain_name(report, what, name, error);
    leave(125);
}

/// Writes `NAME=value` and a zero to `to`, and returns their size.
static word read_variable(int report, long folder, const char *name, char *to) {
    long file = folder < 0 ? folder : CALL3(openat, folder, name, O_RDONLY | O_CLOEXEC);
    if (file < 0) refuse_variable(report, "cannot read the variable ", name, file);
    word size = length(name);
    memcpy(to, name, size);
    to[size++] = '=';
    for (long got; (got = CALL3(read, file, to + size, WORD_BYTES + 1 - size)) != 0;) {
        if (got > 0) size += (word)got;
        else if (got != -EINTR) refuse_variable(report, "cannot read the variable ", name, got);
    }
    CALL1(close, file);
    if (to[size - 1] == '\n') size--;
    if (size >= WORD_BYTES) refuse_variable(report, "the value is too long for the variable ", name, 0);
    to[size] = 0;
    if (length(to) != size) refuse_variable(report, "there is a zero byte in the variable ", name, 0);
    return size + 1;
}

static int is_replaced(const char *inherited) {
    for (int at = 0; at < variables.count; at++) {
        const char *rest = after(inherited, variables.names[at]);
        if (rest != 0 && *rest == '=') return 1;
    }
    return 0;
}

/// The number of places that `add_variables` may fill, with the final null.
static word count_with_variables(char **inherited) {
    word count = (word)variables.count + 1;
    while (*inherited++ != 0) count++;
    return count;
}

static void add_variables(int report, char **inherited, char **all) {
    for (; *inherited != 0; inherited++) if (!is_replaced(*inherited)) *all++ = *inherited;
    all[variables.count] = 0;
    if (variables.count == 0) return;
    // Opened once, so that all values are of one generation.
    long folder = CALL3(openat, AT_FDCWD, variables.folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
    word filled = 0;
    for (int at = 0; at < variables.count; at++) {
        all[at] = variables.bytes + filled;
        filled += read_variable(report, folder, variables.names[at], all[at]);
        if (filled > VARIABLES_BYTES) refuse_variable(report, "the variables are over 1 MiB with ", variables.names[at], 0);
    }
}
