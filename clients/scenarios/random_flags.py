"""Flags that combine all rules of Microsoft's schema, in the spellings that .NET accepts."""

USERS = ["ann", "Ann", "李雷", "😀", 7, *(f"user-{number}" for number in range(25))]
GROUPS = ["staff", "Staff", "beta", "ring 1"]


def random_flags(random, count):
    def some(**fields):
        return {random.choice([key, key.upper()]): value for key, value in fields.items() if random.random() < 0.8}

    def percent():
        return random.choice([0, 100, 12.5, "40", 75])

    def condition():
        audience = some(
            Users=random.sample(USERS, 5),
            Groups=[{"Name": name, "RolloutPercentage": percent()} for name in random.choices(GROUPS, k=3)],
            Exclusion=some(Users=random.sample(USERS, 5), Groups=random.sample(GROUPS, 1)),
        )
        targeting = {"Audience": audience | {"DefaultRolloutPercentage": percent()}}
        times = ["Wed, 01 May 2019 13:59:59 GMT", "2020-01-01T00:00:00.1234567Z", "2999-01-01T08:00:00+08:00"]
        name, parameters = random.choice(
            [
                ("Microsoft.Targeting", targeting),
                ("targeting", targeting),
                ("Microsoft.TimeWindow", some(Start=random.choice(times), End=random.choice(times))),
                ("Percentage", {"Value": random.choice([0, 100])}),
                ("AlwaysOn", {}),
            ]
        )
        return {"name": name, "parameters": parameters}

    def flag(name):
        filters = [condition() for _ in range(random.randrange(3))]
        overrides = ["None", "None", "Enabled", "disabled"]
        return {"enabled": random.choice([True, True, "True", False])} | some(
            id=random.choice([name, name.upper()]),
            conditions=some(requirement_type=random.choice(["Any", "all"]), client_filters=filters),
            variants=[
                {"name": variant, "configuration_value": value, "status_override": random.choice(overrides)}
                for variant, value in {"a": 12, "b": "text", "c": {"Sizes": [1, 2]}}.items()
            ],
            allocation=some(
                default_when_enabled="a",
                default_when_disabled="b",
                user=[{"variant": "c", "users": random.sample(USERS, 5)}],
                group=[{"variant": "b", "groups": random.sample(GROUPS, 1)}],
                percentile=[{"variant": "b", "from": 0, "to": 30}, {"variant": "c", "from": 60, "to": 100}],
                seed=random.choice(["spring", 13]),
            ),
        )

    return {f"Flag-{number}": flag(f"Flag-{number}") for number in range(count)}
