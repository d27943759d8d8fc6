import Testing
import Text

@Test func `a table is laid out as Docker lays it out`() {
    var secrets = Table(["ID", "NAME", "DRIVER", "CREATED", "UPDATED"])
    secrets.append(["oi5swye7y0h464yf6qiq0on1l", "zz-sec2", "", "15 seconds ago", "15 seconds ago"])
    #expect(
        secrets.text == """
            ID                          NAME      DRIVER    CREATED          UPDATED
            oi5swye7y0h464yf6qiq0on1l   zz-sec2             15 seconds ago   15 seconds ago

            """)
    var services = Table(["ID", "NAME", "MODE", "REPLICAS", "IMAGE", "PORTS"])
    services.append(["ynm069c1qof0", "secret-service", "replicated", "1/1", "centos:latest", ""])
    let lines = services.text.split(separator: "\n")
    #expect(lines[0] == "ID             NAME             MODE         REPLICAS   IMAGE           PORTS")
    #expect(lines[1] == "ynm069c1qof0   secret-service   replicated   1/1        centos:latest   ")
    #expect(Table(["ID", "NAME", "PORTS"]).text == "ID        NAME      PORTS\n")
}

@Test func `a cell can't move the cursor, and wide characters keep the columns aligned`() {
    #expect(Table.layOut([["a\u{1B}[2J\n", "b"]]) == "a\\x1b[2J\\n   b\n")
    #expect(Table.layOut([["日本", "b"], ["a", "b"]]) == "日本      b\na         b\n")
}

private let tasks: Table = {
    var table = Table(["ID", "NAME", "NODE", "DESIRED STATE", "CURRENT STATE", "ERROR", "PORTS"])
    table.append(["al5midfo9ay3", "bad.1", "w1", "Running", "Pending 1 second ago", "", ""])
    table.append(
        ["29g41liamql8", " \\_ bad.1", "w2", "Shutdown", "Failed 15 seconds ago", "\"task: non-zero exit (1)\"", ""])
    return table
}()

private let fits: [Table.Fit] = [.ordinary, .name, .ordinary, .ordinary, .ordinary, .below, .ordinary]

@Test func `a wide terminal shows a table exactly as a file does`() {
    #expect(tasks.text(fitting: 120, fits) == tasks.text)
    #expect(Table(["ID", "NAME"]).text(fitting: 80, [.ordinary, .ordinary]) == "ID        NAME\n")
    #expect(Table(["ID", "NAME"]).text(fitting: 10, [.ordinary, .ordinary]) == "ID  NAME\n")
}

@Test func `on a narrow terminal an error moves below its row, whole, and no line is too long`() {
    #expect(
        tasks.text(fitting: 80, fits) == """
            ID            NAME       NODE  DESIRED STATE  CURRENT STATE
            al5midfo9ay3  bad.1      w1    Running        Pending 1 second ago
            29g41liamql8   \\_ bad.1  w2    Shutdown       Failed 15 seconds ago
                ERROR: "task: non-zero exit (1)"

            """)
    #expect(tasks.text(fitting: 94, fits).contains("seconds ago  \"task: non-zero exit (1)\"\n"))
    for width in 1...110 {
        let text = tasks.text(fitting: width, fits)
        #expect(text.split(separator: "\n").allSatisfy { String($0).displayWidth <= width }, "\(width)")
        let shown = text.filter { !$0.isWhitespace }
        let cells = ["\"task:non-zeroexit(1)\"", "29g41liamql8", "bad.1", "w2", "Shutdown", "Failed15secondsago"]
        #expect(cells.filter { !shown.contains($0) } == [], "\(width)")
    }
}

@Test func `a dispensable column is left out before another moves`() {
    var table = Table(["CREATED", "NEXT"])
    table.append(["2 days ago", "2027-01-30"])
    #expect(table.text(fitting: 16, [.dispensable, .ordinary]) == "NEXT\n2027-01-30\n")
}

@Test func `the widest columns move below their rows, under their headings, and a name stays`() {
    var table = Table(["ID", "NAME", "CURRENT STATE", "NODE"])
    table.append(["29g41liamql8", "shop_frontend.12", "Running 5 seconds ago", "w1"])
    let fits: [Table.Fit] = [.ordinary, .name, .ordinary, .ordinary]
    #expect(
        table.text(fitting: 40, fits) == """
            ID            NAME              NODE
            29g41liamql8  shop_frontend.12  w1
                CURRENT STATE: Running 5 seconds ago

            """)
    table.append(["al5midfo9ay3", String(repeating: "x", count: 60), "Failed", "w2"])
    #expect(table.text(fitting: 60, fits).hasSuffix("xx\n    ID: al5midfo9ay3  CURRENT STATE: Failed  NODE: w2\n"))
}

@Test func `a text is truncated by columns, not by characters`() {
    #expect("abc".truncated(toColumns: 3) == "abc")
    #expect("abcd".truncated(toColumns: 3) == "ab…")
    #expect("日本語".truncated(toColumns: 5) == "日本…")
    #expect("日本語".truncated(toColumns: 4) == "日…")
    #expect("abc".truncated(toColumns: 0) == "")
}
