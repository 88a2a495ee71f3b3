"""Virtual time, threads and sockets for the standard library."""


def replace(target: object, **attributes: object) -> None:
    """Replace attributes of a module, class or object."""
    for name, value in attributes.items():
        setattr(target, name, value)


def ignore(*_args: object, **_options: object) -> None:
    """Stand in for a function that has no effect in the simulation."""
